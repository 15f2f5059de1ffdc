# Checks the spin model of how members found and abandon incarnations.
function(model_test name)
  add_test(NAME model.${name} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/check ${ARGN})
  set_tests_properties(model.${name} PROPERTIES LABELS sim SKIP_RETURN_CODE 77)
endfunction()

model_test(default_options holds -DN=3 -DCRASHES=3 -DKEEP=0)
model_test(keep_state_on_reset holds -DN=4 -DCRASHES=3 -DKEEP=1)
model_test(abandoning_on_timeout_loses_a_write fails -DN=3 -DCRASHES=0 -DKEEP=0 -DABANDON_ON_TIMEOUT)
model_test(an_outdated_founder_loses_a_write fails -DN=3 -DCRASHES=1 -DKEEP=0 -DANY_FOUNDER)
