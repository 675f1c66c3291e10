# SPDX-License-Identifier: Apache-2.0
#
# creto-pkcs11, the only program that loads a vendor's module. It needs no library but libc, which must be dynamic. Of
# p11-kit it takes only the header.
find_path(CR_PKCS11_HEADERS p11-kit/pkcs11.h PATH_SUFFIXES p11-kit-1 REQUIRED)
cr_layer(pkcs11 SOURCES objects.c token.c uri.c ../crypto/pkcs11_line.c
    TESTS uri_test.c USES base LIBS ${CMAKE_DL_LIBS})
target_include_directories(cr_pkcs11 PUBLIC ${CMAKE_BINARY_DIR}/views/crypto)
target_include_directories(cr_pkcs11 SYSTEM PUBLIC ${CR_PKCS11_HEADERS})
cr_program(creto-pkcs11 SOURCES main.c USES pkcs11 os)
target_link_options(creto-pkcs11 PRIVATE LINKER:--as-needed)
