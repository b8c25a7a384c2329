// Entry point of agent.cjs, the long-running agent process. Occasional tasks live in children.ts.
import { runConnectCommand } from './main/connect.ts'
import { dispatchCommand, VERSION } from './main/dispatch.ts'
import { runAgent } from './main/run.ts'

const HELP = `drover-agent ${VERSION}

  run          stay connected to the coordinator (what drover-agent.service runs)
  connect URL  use this address of the same coordinator, after it was recovered or has moved
  --version    print the version
  --help       print this
`

dispatchCommand(
  {
    run: async (args) => {
      if (args.length > 0) throw new RangeError('run takes no arguments; see --help')
      return runAgent(VERSION)
    },
    connect: (args) => runConnectCommand(args),
  },
  HELP,
)
