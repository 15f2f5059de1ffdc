# Checks the spin models of how members found and abandon incarnations.
function(model_test name)
  add_test(NAME model.${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check ${ARGN})
  set_tests_properties(model.${name} PROPERTIES LABELS sim SKIP_RETURN_CODE 77)
endfunction()

model_test(default_options incarnations holds -DN=3 -DCRASHES=3 -DKEEP=0)
model_test(keep_state_on_reset incarnations holds -DN=4 -DCRASHES=3 -DKEEP=1)
model_test(abandoning_on_timeout_loses_a_write incarnations excused -DN=3 -DCRASHES=0 -DKEEP=0 -DABANDON_ON_TIMEOUT)
model_test(an_outdated_founder_loses_a_write incarnations excused -DN=3 -DCRASHES=1 -DKEEP=0 -DANY_FOUNDER)

model_test(replacements_and_recovery fleets holds -DN=3 -DSEATS=3 -DBLANKS=4 -DRECOVERIES=1)
model_test(every_member_votes fleets holds -DN=5 -DSEATS=5 -DBLANKS=3 -DRECOVERIES=0)
model_test(fewer_seats_allow_two_leaders fleets one_leader -DN=5 -DSEATS=3 -DBLANKS=3 -DRECOVERIES=0)
model_test(blank_hosts_ignore_the_data fleets data_respected -DN=3 -DSEATS=3 -DBLANKS=2 -DRECOVERIES=0 -DIGNORE_DATA)
model_test(the_predecessor_ends_a_recovery fleets recovery_survives -DN=3 -DSEATS=3 -DBLANKS=0 -DRECOVERIES=1 -DOLDER_WINS)
model_test(a_drill_ends_a_healthy_group fleets healthy_survives -DN=3 -DSEATS=3 -DBLANKS=0 -DRECOVERIES=1 -DRECOVERY_WINS)
model_test(a_constant_epoch_lets_tokens_go_back fleets tokens_grow -DN=3 -DSEATS=3 -DBLANKS=4 -DRECOVERIES=1 -DKEEP_EPOCH)

model_test(exactly_one_side_of_a_split_ends verdicts holds)
model_test(a_split_with_an_older_member verdicts holds -DOLD_MEMBER)
model_test(two_rankings_can_end_both_sides verdicts one_survives -DEACH_DECIDES)
model_test(a_hasty_new_leader_can_end_both_sides verdicts one_survives -DNO_WAIT)
model_test(conceding_to_an_older_member_ends_both_sides verdicts one_survives -DOLD_MEMBER -DIGNORE_VERSIONS)
