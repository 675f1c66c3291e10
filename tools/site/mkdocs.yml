# SPDX-License-Identifier: Apache-2.0
# tools/docs runs this. hooks.py gathers the pages, and takes the navigation from their indexes.
site_name: Creto
docs_dir: ../../build/site/pages
site_dir: ../../build/site/html
use_directory_urls: false # A browser does not look for index.html in a local folder.
plugins: [] # The search of mkdocs needs a web server.
hooks: [hooks.py]
theme:
  name: null
  custom_dir: theme
