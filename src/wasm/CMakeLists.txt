# SPDX-License-Identifier: Apache-2.0
cr_layer(wasm SOURCES reader.c names.c plain.c control.c load.c float.c machine.c interpret.c instance.c
    TESTS loader_test.c interpret_test.c USES base)
target_link_libraries(interpret_test PRIVATE m) # fesetround
set_source_files_properties(float.c PROPERTIES COMPILE_OPTIONS "-ffp-contract=off;-fno-math-errno")
