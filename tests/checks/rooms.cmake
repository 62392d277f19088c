# The rooms of the upper floors, from the ground up, and whom each may include.
# A room stands below all that may include it, so no cycle can be written here.
#
#   room <floor> <room> [<room that it may include> ...]

room(actors links)          # what becomes of messages on an edge, and when
room(actors clock)          # all actors in one thread, and its time
room(actors compute)        # threads, and what a computation costs
room(actors observation)    # what those who look on are told
room(actors node            clock links compute observation)
room(actors membership      observation node)
room(actors evaluation      compute observation node)
room(actors coordination    observation node)
room(actors protocols       node)

room(runtime process)       # version, interrupts, streams
room(runtime topology)
room(runtime clock)
room(runtime run_file)      # what a run.caps holds and how it is asked
room(runtime components     topology)
room(runtime plugin         components)
room(runtime scenario       components plugin)
room(runtime run            clock components process scenario topology)
room(runtime identity)      # who a host is: keys, certificates, tokens
room(runtime wire           identity) # messages between processes
room(runtime succession     run wire) # what another head of a run goes on with
room(runtime launch         clock identity process run succession wire)
room(runtime monitor)       # what a run is at, for those who ask
room(runtime study          scenario)
room(runtime recording      process run run_file scenario)
room(runtime cluster        identity launch process recording run scenario wire)
room(runtime replay         run_file scenario)
room(runtime web            replay run_file scenario) # recordings in a browser
room(runtime report         process recording)
room(runtime tensorboard    report scenario) # event files
room(runtime twin           run_file scenario) # a run's times, as a scenario
room(runtime analysis       components process recording replay report run
                            run_file scenario tensorboard topology) # reports of runs
room(runtime landscape      analysis components process recording report run
                            run_file) # losses around the parameters of a run
room(runtime page           components launch process recording report run
                            run_file) # runs and nets for the page in a browser
room(runtime conformance    recording report run scenario)
room(runtime storm          process run scenario) # a protocol under random faults
room(runtime cli            analysis cluster components conformance identity
                            landscape launch monitor page plugin process
                            recording replay report run run_file scenario storm
                            study tensorboard topology twin web wire)
