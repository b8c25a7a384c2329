import { cpSync, readdirSync, readFileSync, readlinkSync, statSync, lstatSync } from 'node:fs'
import { createHash } from 'node:crypto'
import { K3S, type Proxies, type TypedOrder } from '@drover/protocol'
import {
  type AppendHook,
  type End,
  type HostWriter,
  moduleOf,
  openJournal,
  RELEASE_BASE,
  runVerbs,
} from '@drover/agent'
import { readWorld, worldFile } from '../../kit/fake-host/world.ts'
import { hostOf, kindOf, orderBefore, putOlder, SECRETS, type StepCase, stepsBefore } from './step-case.ts'

export type CarryOut = {
  readonly root: string
  readonly order: TypedOrder
  readonly host?: HostWriter
  readonly hook?: AppendHook
  readonly proxies?: Proxies
  readonly secrets?: Readonly<Record<string, string>>
}

/**
 * Executes an order with the real step runner, using a real journal file next to the host's root directory.
 */
export const carryOut = async ({
  root,
  order,
  host = hostOf(root),
  hook,
  proxies = { http: '', https: '', except: '' },
  secrets = SECRETS,
}: CarryOut): Promise<End> => {
  const journal = openJournal(`${root}.journal`, { order: order.id, attempt: order.attempt }, hook)
  try {
    return await runVerbs({
      order,
      module: moduleOf(order.kind),
      host: () => host,
      journal,
      denial: async () => null,
      secrets: async () => secrets,
      settings: { releaseBase: RELEASE_BASE, coordinators: ['https://10.0.0.1:8443'], pin: 'cGlu', proxies },
      progress: () => undefined,
    })
  } finally {
    journal.close()
  }
}

/** Runs the steps that must precede a case, and creates the case's other preconditions. */
export const stage = async (root: string, of: StepCase): Promise<void> => {
  for (const before of stepsBefore(of)) {
    const end = await carryOut({ root, order: orderBefore(before, of) })
    if (end.type !== 'DONE') throw new Error(`${before} before ${of}: ${JSON.stringify(end)}`)
  }
  putOlder(root, kindOf(of))
  // In production the agent opens an active firewall front end for the committed rules within seconds. Do
  // that here.
  if (of === 'firewall.replace') await hostOf(root).firewall.align()
}

/** Makes an exact copy of a fake host. */
export const copyHost = (root: string, to: string): void => {
  cpSync(root, to, { recursive: true, preserveTimestamps: true, verbatimSymlinks: true, force: true })
  cpSync(worldFile(root), worldFile(to))
}

const OF_K3S = [
  K3S.data,
  K3S.kubeconfig,
  '/run/',
  '/var/lib/kubelet',
  '/var/lib/cni',
  '/var/log',
  '/etc/rancher/node',
  '/sys/',
  '/var/lib/drover/k3s-was-active',
]
/** Rollback copies, in-flight transactions and the firewall rollback timer, which are all temporary. */
const OF_RUNNER = ['/var/lib/drover/undo', '/run/drover', '/var/lib/drover/firewall']

/** The permanent firewall rules that apply to new connections. */
const inForce = ({ nft }: ReturnType<typeof readWorld>): string =>
  JSON.stringify(
    nft?.rules.filter(({ chain, expr }) => chain === 'edge' && !JSON.stringify(expr).includes('@armed')) ??
      [],
  )

const shown = (path: string): string => {
  const stat = lstatSync(path)
  const mode = (stat.mode & 0o7777).toString(8)
  if (stat.isSymbolicLink()) return `link ${readlinkSync(path)}`
  if (stat.isDirectory()) return `folder ${mode}`
  return `file ${mode} ${createHash('sha256').update(readFileSync(path)).digest('hex').slice(0, 16)}`
}

const walk = (root: string, folder: string): readonly string[] =>
  readdirSync(`${root}${folder}`).flatMap((name) => {
    const path = `${folder}/${name}`
    const below =
      lstatSync(`${root}${path}`).isDirectory() && statSync(`${root}${path}`).isDirectory()
        ? walk(root, path)
        : []
    return [path, ...below]
  })

/**
 * Captures everything on a host that a step could change, keyed by path. Files that k3s itself writes are
 * only included with `withK3s`.
 */
export const pictureOf = (root: string, withK3s = false): Readonly<Record<string, string>> => {
  const left = withK3s ? OF_RUNNER : [...OF_K3S, ...OF_RUNNER]
  const paths = walk(root, '').filter((path) => !left.some((prefix) => path.startsWith(prefix)))
  const world = readWorld(root)
  const { units, processes, mounts, nft, uploads } = world
  const known = Object.entries(units).filter(([, unit]) => unit.read !== null || unit.active !== 'inactive')
  const state = known.map(([name, unit]): [string, string] => [
    `unit ${name}`,
    `${unit.active} ${String(unit.enabled)} ${unit.read === null ? 'none' : 'read'}`,
  ])
  const files = paths.map((path): [string, string] => [path, shown(`${root}${path}`)])
  return Object.fromEntries<string>([
    ...files,
    ...state,
    ['rules', inForce(world)],
    ['world', withK3s ? JSON.stringify({ processes, mounts, nft, uploads }) : ''],
  ])
}
