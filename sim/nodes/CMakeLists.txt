# SPDX-License-Identifier: Apache-2.0
#
# Whole nodes on simulated machines (README.md).
cr_rarely_sanitized()
set(sources advice.c commands.c damage.c disk.c http.c keys.c kernel.c machine.c main.c memory.c naive.c
    network.c operator.c pages.c paths.c payers.c readers.c setup.c signers.c sockets.c stops.c sweep.c
    threads.c holes.c world.c)
cr_program(creto-sim-nodes SOURCES ${sources} USES node repair cli)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${sources})
foreach(source ${sources})
    file(STRINGS ${source} lines REGEX "^CR_REPLACE")
    string(REGEX MATCHALL "\\([a-z0-9_]+" symbols "${lines}")
    list(TRANSFORM symbols REPLACE "\\(" "LINKER:--wrap=")
    target_link_options(creto-sim-nodes PRIVATE ${symbols})
endforeach()
if(NOT CR_SANITIZE) # sanitizers cannot follow the stacks of coroutines
    cr_test(sim.nodes COMMAND creto-sim-nodes --signers --large-state --seed 5 --steps 2 TIMEOUT 600)
    cr_test(sim.nodes.rest COMMAND creto-sim-nodes --seed 1 --count 4 --steps 5 TIMEOUT 900)
    cr_test(sim.nodes_contracts COMMAND creto-sim-nodes --contracts --seed 3 --steps 3 TIMEOUT 900)
    cr_test(sim.nodes_2 COMMAND creto-sim-nodes --protocol 2 --plain --seed 3 --count 2 --steps 5 TIMEOUT 900)
    cr_test(sim.nodes_4 COMMAND creto-sim-nodes --contracts --protocol 4 --plain --seed 3 --count 2 --steps 2 TIMEOUT 900)
    cr_exhaustive(sim.nodes.rest sim.nodes_2 sim.nodes_4)
    # The first and the last of these seeds once failed.
    cr_test(sim.nodes_lone COMMAND creto-sim-nodes --damage --protocol 4 --plain --seed 0x7a155 --count 3 TIMEOUT 600)
    # In these seeds a power loss hits the file of certificates.
    cr_test(sim.nodes_certificates COMMAND creto-sim-nodes --damage --seed 0x19c2c3b TIMEOUT 600)
    cr_test(sim.nodes_torn_certificate COMMAND creto-sim-nodes --damage --seed 0x19c2747 TIMEOUT 600)
    # In this seed a wrong bit changes the path of a signer's socket.
    cr_test(sim.nodes_wrong_socket COMMAND creto-sim-nodes --damage --seed 0x1dadcd TIMEOUT 600)
    cr_test(sim.nodes_holes COMMAND creto-sim-nodes --holes --seed 0 --count 40 TIMEOUT 900)
    cr_test(sim.nodes_damage COMMAND creto-sim-nodes --damage --seed 120 --count 80 TIMEOUT 600)
    cr_test(sim.nodes_stops COMMAND creto-sim-nodes --clean-stops --seed 0 --count 16 TIMEOUT 900)
    cr_test(sim.nodes_twice COMMAND creto-sim-nodes --seed 100 --steps 2 --twice TIMEOUT 900)
    cr_long(sim.nodes_damage sim.nodes_holes sim.nodes_twice)
endif()
