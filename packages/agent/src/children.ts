// Entry point of children.cjs, the short-lived tasks that the resident agent spawns. It is a separate bundle
// because V8 keeps a file's source, and metadata for each of its functions, in memory for the life of the
// process.
import { dispatchCommand, VERSION } from './main/dispatch.ts'

const HELP = `drover-agent ${VERSION}, the tasks that the Drover agent runs as separate processes

  run-step ORDER-ID ATTEMPT  run one order from the journal
  inventory [--fresh] [SECTION...]
                             print hardware, network and state of this host as one line of JSON
  inspect TOPIC PARAMS       print a report about this server's cluster as one line of JSON
  due HOST-ID                print what the schedules of this host have due now as one line of JSON
  send-alert                 send the alert about the coordinator that standard input describes
  relay                      connect the streams that standard input describes to the coordinator's relay
  open-port PORT             open the port of a coordinator on this host in Drover's firewall
  end-trial FROM TO MARKER   roll an update of the Drover agent back, unless it is connected
  --version                  print the version
  --help                     print this
`

/** Dynamic imports, so that each command evaluates only the modules it needs. */
dispatchCommand(
  {
    'run-step': async (args) => (await import('./main/run-step.ts')).runStepCommand(args),
    inspect: async (args) => (await import('./main/inspect.ts')).runInspectCommand(args),
    due: async (args) => (await import('./main/due.ts')).runDueJobsCommand(args),
    'send-alert': async () => (await import('./main/send-alert.ts')).runSendAlertCommand(),
    relay: async () => (await import('./main/relay.ts')).runRelayCommand(),
    'open-port': async (args) => (await import('./main/open-port.ts')).runOpenPortCommand(args),
    'end-trial': async (args) => (await import('./main/end-trial.ts')).runEndTrialCommand(args),
    inventory: async (args) => (await import('./main/inventory.ts')).runInventoryCommand(args),
  },
  HELP,
)
