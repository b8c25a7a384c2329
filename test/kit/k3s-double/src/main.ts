import { basename } from 'node:path'
import type { Invocation } from './cli/run-node.ts'
import { printHelp, unknownCommand } from './cli/help.ts'
import { FatalError, makeLog } from './log.ts'
import { longVersion } from './context.ts'

declare const K3S_DOUBLE_VERSION: string

const toErr = (text: string): void => void process.stderr.write(text)

type Run = (from: Invocation & { readonly out: (text: string) => void }) => Promise<number> | number

const help: Run = (from) => printHelp(from.out, from.version)

const version: Run = (from) => {
  from.out(`k3s version ${longVersion(from.version)}\ngo version go1.26.8\n`)
  return 0
}

const runKubectl: Run = async (from) => (await import('./kubectl/run.ts')).runKubectl(from)

// Each command is loaded on use: lab tests call kubectl hundreds of times, and it needs none of the server.
const COMMANDS: Readonly<Record<string, Run>> = {
  '': help,
  help,
  '-h': help,
  '--help': help,
  '--version': version,
  '-v': version,
  server: async (from) => (await import('./cli/run-node.ts')).runNode('server', from),
  agent: async (from) => (await import('./cli/run-node.ts')).runNode('agent', from),
  kubectl: runKubectl,
  token: async (from) => (await import('./cli/token.ts')).runTokenCommand(from),
  'etcd-snapshot': async (from) => (await import('./cli/snapshot.ts')).runEtcdSnapshotCommand(from),
  certificate: async (from) => (await import('./cli/certificate.ts')).runCertificateCommand(from),
}

async function dispatch(name: string, given: readonly string[]): Promise<number> {
  const [command = '', ...rest] = given
  const started = { version: K3S_DOUBLE_VERSION, command, given: rest, env: process.env, write: toErr }
  const kubectl = { ...started, out: (text: string) => void process.stdout.write(text) }
  if (name === 'kubectl') return runKubectl({ ...kubectl, given })
  return COMMANDS[command]?.(kubectl) ?? unknownCommand(toErr, command)
}

process.removeAllListeners('warning')
void dispatch(basename(process.argv[1] ?? 'k3s'), process.argv.slice(2))
  .catch((error: unknown) => {
    makeLog(toErr)(
      'fatal',
      error instanceof FatalError
        ? error.message
        : `Error: ${error instanceof Error ? error.stack : String(error)}`,
    )
    return 1
  })
  .then((code) => process.exit(code))
