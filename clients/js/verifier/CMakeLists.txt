# SPDX-License-Identifier: Apache-2.0
# creto-verify.html. Like the live page, it is left out if tools/deps could not fetch the packages of npm.
set(html ${CMAKE_BINARY_DIR}/creto-verify.html)
set(modules ${CMAKE_SOURCE_DIR}/.deps/page/node_modules)
find_program(CR_NODE node)
file(GLOB age CONFIGURE_DEPENDS ${modules}/age-encryption ../node_modules/age-encryption)
file(GLOB sources CONFIGURE_DEPENDS * ../page/* ../src/*.ts ../src/sealed/* ../package*.json)
if(CR_ESBUILD AND CR_NODE AND age)
    add_custom_command(OUTPUT ${html}
        COMMAND ${CMAKE_COMMAND} -E env NODE_PATH=${modules} ${CR_NODE} build.js ${CR_ESBUILD} ${html}
        WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} DEPENDS ${sources} VERBATIM)
    add_custom_target(verifier_page ALL DEPENDS ${html})
else()
    add_custom_target(verifier_page
        COMMAND ${CMAKE_COMMAND} -E echo "creto-verify.html is left out: it needs esbuild, node and npm" VERBATIM)
endif()
