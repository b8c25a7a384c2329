import { spawnSync } from 'node:child_process'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as z from 'zod'
import { parseJsonBytesAs } from '@drover/protocol/node'
import { tryOr } from '@drover/protocol'

/** What the Drover agent on this machine, if there is one, knows about its coordinator. */
export type LocalAgent = {
  readonly coordinatorKey: string | null
  readonly succession: readonly string[]
  readonly highestEpoch: number
}

const RELEASE = '/opt/drover/current'
const FIREWALL = '/etc/drover/firewall/active.json'

const readJson = <T>(path: string, schema: z.ZodType<T>): T | null => {
  const read = tryOr(() => parseJsonBytesAs(schema, readFileSync(path)), null)
  return read?.ok === true ? read.value : null
}

/** `root` is the root of the file system. A file that is missing or damaged is ignored. */
export const readLocalAgent = (root = '/'): LocalAgent => {
  const state = join(root, 'var/lib/drover')
  const epochIn = (file: string): number =>
    readJson(join(state, file), z.object({ epoch: z.int() }))?.epoch ?? 0
  return {
    coordinatorKey: readJson(join(root, 'etc/drover/agent.json'), z.object({ key: z.string() }))?.key ?? null,
    succession:
      readJson(join(state, 'succession.json'), z.object({ succession: z.array(z.string()) }))?.succession ??
      [],
    highestEpoch: Math.max(epochIn('enrolment.json'), epochIn('fences.json')),
  }
}

/**
 * Gives this machine's Drover agent the coordinator's URL, so that the agent needn't search for it or wait
 * for its old connection to time out. An agent that is too old, or belongs to another coordinator, refuses
 * and is left unchanged.
 */
export const connectLocalAgent = (url: string): void =>
  void spawnSync(`${RELEASE}/node`, [`${RELEASE}/agent.cjs`, 'connect', url], { stdio: 'ignore' })

/** Opens a port in Drover's firewall, if this machine has one. Returns the text to print. */
export const openFirewallPort = (port: number): string => {
  if (!existsSync(FIREWALL)) return ''
  const node = `${RELEASE}/node`
  const args = [`${RELEASE}/children.cjs`, 'open-port', String(port)]
  const { status, stdout, stderr, error } = spawnSync(node, args, { encoding: 'utf8' })
  if (status === 0) return stdout
  return `Drover's firewall still blocks port ${String(port)}: ${error?.message ?? stderr.trim()}
To open it: sudo ${node} ${args.join(' ')}\n`
}
