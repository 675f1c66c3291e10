# SPDX-License-Identifier: Apache-2.0
#
# The target `standalone` links the objects of the programs a second time, without shared libraries (tools/standalone).

# Appends to the list `archives` all that TARGET links, as static libraries.
function(cr_find_archives target)
    get_property(libraries TARGET ${target} PROPERTY LINK_LIBRARIES)
    foreach(library ${libraries})
        if(library MATCHES "^cr_dep_(.*)")
            list(APPEND archives ${CR_${CMAKE_MATCH_1}_STATIC_LDFLAGS})
        elseif(library STREQUAL Threads::Threads)
            list(APPEND archives -pthread)
        elseif(NOT TARGET ${library})
            list(APPEND archives ${library})
        elseif(NOT $<TARGET_FILE:${library}> IN_LIST archives)
            list(APPEND archives $<TARGET_FILE:${library}>)
            cr_find_archives(${library})
        endif()
    endforeach()
    set(archives ${archives} PARENT_SCOPE)
endfunction()

set(CMAKE_C_LINK_OPTIONS_PIE -static-pie)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/standalone)
add_custom_target(standalone)
foreach(program creto creto-verify)
    set(archives "")
    cr_find_archives(${program})
    list(REMOVE_DUPLICATES archives)
    add_executable(standalone-${program} EXCLUDE_FROM_ALL glibc.c $<TARGET_OBJECTS:${program}>)
    set_target_properties(standalone-${program} PROPERTIES OUTPUT_NAME ${program})
    target_link_libraries(standalone-${program} PRIVATE -Wl,--start-group ${archives} cr_assert -Wl,--end-group)
    target_link_options(standalone-${program} PRIVATE -Wl,--strip-debug,--wrap=iconv_open,--wrap=newlocale
        -Wl,--dependency-file=standalone/${program}.inputs) # for tools/parts
    add_dependencies(standalone standalone-${program})
endforeach()
