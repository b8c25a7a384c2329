import { execFileSync } from 'node:child_process'
import process from 'node:process'
import {
  fetchKeyRotationRecords,
  listCoordinatorIdentities,
  openPinnedSocket,
  TLS_PROXY_ADVICE,
} from '@drover/protocol/node'
import { coordinatorUrlSchema, SESSION_TIMEOUTS_MS } from '@drover/protocol/wire'
import { readAgentConfig } from '../config.ts'
import { readHostProxies } from '../host/real/pinned-tls.ts'
import { readTakeoverFile, writeTakeoverFile } from '../resident/state/takeover-store.ts'
import { AGENT_PATHS, type AgentPaths } from './paths.ts'

type Environment = {
  readonly paths: AgentPaths
  readonly restartAgent: () => void
  readonly print: (line: string) => void
}

const THIS_HOST: Environment = {
  paths: AGENT_PATHS,
  restartAgent: () => void execFileSync('systemctl', ['restart', 'drover-agent.service']),
  print: (line) => void process.stdout.write(`${line}\n`),
}

/** Throws unless the peer has the certificate from the join command, or a signed successor of it. */
const assertSameCoordinator = async (url: URL, { config }: AgentPaths): Promise<void> => {
  const { coordinator: key, pin: installed } = readAgentConfig(config)
  const proxies = readHostProxies()
  const timeoutMs = SESSION_TIMEOUTS_MS.connect
  const records = await fetchKeyRotationRecords(url, { proxies, signal: AbortSignal.timeout(timeoutMs) })
  const { pin = installed } =
    listCoordinatorIdentities({ key, pin: installed, serial: 0 }, records).at(-1) ?? {}
  const result = await openPinnedSocket({
    url,
    pin,
    proxies,
    timeoutMs,
    signal: new AbortController().signal,
  })
  if (result.ok) return void result.socket.destroy()
  throw new Error(
    result.code === 'pin-mismatch'
      ? `${url.origin} doesn't have the key of this host's coordinator. Nothing was changed. ${TLS_PROXY_ADVICE}. To join another coordinator, run its join command`
      : `can't reach ${url.origin}: ${result.detail}. Nothing was changed. Check the address and the firewalls on the way`,
  )
}

/** The `connect URL` command: makes the agent try this address first. The keys that it trusts don't change. */
export const runConnectCommand = async (
  args: readonly string[],
  { paths, restartAgent, print }: Environment = THIS_HOST,
): Promise<number> => {
  const url = args[0]?.replace(/\/$/, '') ?? ''
  if (args.length !== 1 || !coordinatorUrlSchema.safeParse(url).success || !URL.canParse(url))
    throw new RangeError('usage: connect https://ADDRESS:8443')
  await assertSameCoordinator(new URL(url), paths)
  const file = `${paths.state}/coordinator.json`
  writeTakeoverFile(file, { ...readTakeoverFile(file, print), url })
  restartAgent()
  print(`The Drover agent is connecting to ${url}. k3s keeps running.`)
  return 0
}
