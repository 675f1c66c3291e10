# SPDX-License-Identifier: Apache-2.0
before() { [[ $1 != *'creto status'* ]] || eventually is_ready; }
found
