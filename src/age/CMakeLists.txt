# SPDX-License-Identifier: Apache-2.0
cr_layer(age SOURCES age.c bech32.c cipher.c hybrid.c TESTS age_test.c USES base crypto crypto_ossl wire)
