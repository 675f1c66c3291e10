# SPDX-License-Identifier: Apache-2.0
#
# The deterministic simulator (docs/internals/simulator.md): of what lies below the host, only the store is linked.
cr_layers_again(covered LAYERS dag consensus ledger core host DEFINE CR_COVER_COUNTS)
cr_layer(sim
    SOURCES cluster.c node.c node_bars.c node_io.c bar_file.c served.c boot.c executor.c stored_state.c disk.c epoch_file.c network.c body.c clients.c counter.c plan.c plan_text.c
        recorder.c trace.c heap.c heartbeats.c memory.c testing.c
        faults/absences.c faults/adversary.c faults/attack.c faults/byz.c faults/false_evidence.c faults/false_lists.c faults/fault_coverage.c faults/faults.c faults/floods.c faults/forge.c faults/forge_chain.c faults/forge_epoch.c faults/forge_range.c faults/forge_request.c faults/minority.c faults/operator.c faults/owners.c faults/programs.c faults/replace.c faults/state_disk.c faults/strategies.c faults/twins.c
        checks/accuse.c checks/certs.c checks/check.c checks/copies.c checks/distance.c checks/economy.c checks/forks.c checks/gain.c checks/liveness.c checks/order.c checks/ranges.c checks/reorder.c checks/service.c
    TESTS floods_test.c pacemaker_test.c waits_test.c
    USES base crypto wire peer covered store)
target_compile_definitions(cr_sim PUBLIC CR_COVER_COUNTS)
target_include_directories(cr_sim PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
cr_program(creto-sim SOURCES sim.c options.c report.c run.c shrink.c cover.c crash.c USES sim)
add_subdirectory(nodes)

# cr_sim(name COUNT [--seed FIRST] option...): so many seeds. sim.name has the first sixth of them, and sim.name.rest
# the others. Sanitizers look at memory, not for the rare seed, so they run only the first.
function(cr_sim name count)
    cmake_parse_arguments(S "" "--seed" "" --seed 1 ${ARGN})
    math(EXPR sixth "(${count} + 5) / 6")
    math(EXPR next "${S_--seed} + ${sixth}")
    math(EXPR rest "${count} - ${sixth}")
    cr_test(sim.${name} COMMAND creto-sim --seed ${S_--seed} --count ${sixth} ${S_UNPARSED_ARGUMENTS} TIMEOUT 900)
    if(NOT CR_SANITIZE)
        cr_test(sim.${name}.rest COMMAND creto-sim --seed ${next} --count ${rest} ${S_UNPARSED_ARGUMENTS} TIMEOUT 900)
        cr_long(sim.${name}.rest)
    endif()
endfunction()

cr_sim(storm 25 --scenario storm)
cr_sim(calm 60 --scenario calm --seconds 5)
cr_sim(calm_seven 30 --scenario calm --seconds 5 --nodes 7)
cr_sim(late 20 --scenario late --seconds 20)
cr_sim(minority 20 --scenario minority --seconds 5)
cr_sim(seven 20 --seed 1000 --nodes 7)
cr_sim(ten 20 --seed 2000 --nodes 10)
cr_sim(byz 30 --scenario byz)
cr_sim(changes 15 --scenario changes --nodes 7)
cr_sim(economy 25 --scenario economy --nodes 5)
cr_sim(economy_seven 10 --scenario economy --nodes 7)
cr_sim(absent 25 --scenario absent --nodes 5)
cr_sim(absent_seven 10 --scenario absent --nodes 7)
# --cover fails for the marks of other scenarios, so the output decides.
cr_test(sim.standbys COMMAND creto-sim --scenario absent --nodes 5 --seed 100 --count 30 --cover TIMEOUT 900)
set_tests_properties(sim.standbys PROPERTIES PASS_REGULAR_EXPRESSION
    "held, 0 failed.* [1-9][0-9]* +[^ ]+ silent_member_replaced")
cr_long(sim.standbys)
cr_sim(counter 15 --scenario counter)
cr_sim(gain 12 --scenario gain --nodes 7)
cr_sim(replace 20 --scenario replace)
cr_sim(states 12 --scenario states --seconds 5 --twice)
cr_sim(suspicions 20 --scenario suspicions)
cr_sim(servers 60 --scenario servers)
cr_sim(programs 50 --scenario programs)
cr_sim(programs_seven 20 --scenario programs --nodes 7)
cr_sim(copies 15 --scenario copies --nodes 7)
cr_sim(collusion 60 --scenario collusion --nodes 7 --seconds 4)
cr_sim(collusion_four 60 --scenario collusion --nodes 4 --seconds 4)
cr_sim(collusion_ten 12 --scenario collusion --nodes 10 --seconds 4)
cr_sim(pauses 18 --scenario pauses --nodes 7 --seconds 4)
cr_sim(rolling 30 --scenario rolling --nodes 7 --seconds 4)
cr_sim(twins 15 --scenario twins --nodes 7)
cr_sim(doubles 60 --scenario doubles)
cr_sim(fork 30 --scenario fork --nodes 4)
cr_sim(fork_seven 30 --scenario fork --nodes 7)
cr_sim(masks 30 --scenario masks --nodes 7)
cr_sim(broken 30 --scenario broken)
cr_sim(floods 15 --scenario floods)
cr_sim(greed 15 --scenario greed --nodes 7)
cr_sim(full 20 --scenario full)
cr_sim(full_ten 3 --scenario full --nodes 10)
cr_test(sim.seeds COMMAND creto-sim --count 50 TIMEOUT 900)
if(CR_SANITIZE)
    cr_test(sim.crash_restart COMMAND creto-sim --crash-points restart --crash-step 8 TIMEOUT 1200)
else()
    cr_test(sim.cover COMMAND creto-sim --count 600 --cover TIMEOUT 900)
    set_tests_properties(sim.cover PROPERTIES COST 900) # the longest: not last, when nothing runs beside it
    foreach(script restart backup witness epoch upgrade) # `make sim` has all scripts, and each operation
        cr_test(sim.crash_${script} COMMAND creto-sim --crash-points ${script} --crash-step 4 TIMEOUT 900)
    endforeach()
    cr_long(sim.cover sim.crash_backup sim.crash_witness sim.crash_epoch sim.crash_upgrade)
endif()
cr_test(sim.reorder COMMAND creto-sim --seed 300 --count 20 --shuffles 5 TIMEOUT 300)
cr_test(sim.determinism COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/determinism.sh)
cr_test(sim.replay COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/replay.sh TIMEOUT 300)
cr_test(sim.record COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/record.sh)
cr_test(sim.plan COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/plan.sh TIMEOUT 120)
