# SPDX-License-Identifier: Apache-2.0
#
# Only in the preset ed25519: ed25519.c takes the place of some functions when `creto` is linked.
pkg_check_modules(CR_sodium QUIET IMPORTED_TARGET GLOBAL libsodium)
if(NOT CR_sodium_FOUND)
    message(FATAL_ERROR "the preset ed25519 needs libsodium; install the package libsodium-dev")
endif()
target_sources(creto PRIVATE ed25519.c)
target_link_libraries(creto PRIVATE PkgConfig::CR_sodium)
foreach(function EVP_PKEY_get_raw_public_key cr_sign cr_verifier_start cr_command_find)
    target_link_options(creto PRIVATE -Wl,--wrap=${function})
endforeach()
