import { cpSync, readdirSync, readFileSync, readlinkSync, statSync, lstatSync } from 'node:fs'
import { createHash } from 'node:crypto'
import { FIREWALL_LAYOUT, K3S_LAYOUT, type ProxySettings, type TypedOrder } from '@drover/protocol'
import {
  type JournalAppendHook,
  type FinalRecord,
  type HostWriter,
  loadStepModule,
  openJournal,
  DEFAULT_RELEASE_URL,
  runStepPhases,
} from '@drover/agent'
import { readHostState, hostStateFile } from '../../kit/fake-host/host-state.ts'
import { REJOIN_CASE, removeOwnMember } from './rejoin-case.ts'
import {
  fakeHostAt,
  stepKindOf,
  createStepPreconditions,
  STEP_TEST_SECRETS,
  type StepTestCase,
  prerequisiteStepsOf,
} from './step-case.ts'
import { prerequisiteStepOrder } from './prerequisite-orders.ts'

export type ExecuteStepOrderOptions = {
  readonly root: string
  readonly order: TypedOrder
  readonly host?: HostWriter
  readonly hook?: JournalAppendHook
  readonly proxies?: ProxySettings
  readonly secrets?: Readonly<Record<string, string>>
  readonly progress?: (progress: { readonly detail: string }) => void
}

/**
 * Executes one step on a fake host with the real step runner, using a real journal file next to the host's
 * root directory.
 */
export const executeStepOnFakeHost = async ({
  root,
  order,
  host = fakeHostAt(root),
  hook,
  proxies = { http: '', https: '', except: '' },
  secrets = STEP_TEST_SECRETS,
  progress = () => undefined,
}: ExecuteStepOrderOptions): Promise<FinalRecord> => {
  const journal = openJournal(`${root}.journal`, { order: order.id, attempt: order.attempt }, hook)
  try {
    return await runStepPhases({
      order,
      module: await loadStepModule(order.kind),
      host: () => host,
      journal,
      denial: async () => null,
      secrets: async () => secrets,
      settings: {
        releaseBase: DEFAULT_RELEASE_URL,
        coordinators: ['https://10.0.0.1:8443'],
        pin: 'cGlu',
        proxies,
      },
      progress,
    })
  } finally {
    journal.close()
  }
}

/** Runs the steps that must precede a test case, and creates its other preconditions. */
export const prepareHostForStepTest = async (root: string, of: StepTestCase): Promise<void> => {
  for (const before of prerequisiteStepsOf(of)) {
    const end = await executeStepOnFakeHost({ root, order: prerequisiteStepOrder(before, of) })
    if (end.type !== 'DONE') throw new Error(`${before} before ${of}: ${JSON.stringify(end)}`)
  }
  createStepPreconditions(root, stepKindOf(of))
  if (of === REJOIN_CASE) removeOwnMember(root)
  // In production, the Drover agent opens the committed rules' ports in ufw or firewalld within seconds. No
  // agent runs here, so do it directly.
  if (of === 'firewall.replace') await fakeHostAt(root).firewall.align()
}

/** Makes an exact copy of a fake host. */
export const copyFakeHost = (root: string, to: string): void => {
  cpSync(root, to, { recursive: true, preserveTimestamps: true, verbatimSymlinks: true, force: true })
  cpSync(hostStateFile(root), hostStateFile(to))
}

const K3S_PATHS = [
  K3S_LAYOUT.data,
  K3S_LAYOUT.kubeconfig,
  '/run/',
  '/var/lib/kubelet',
  '/var/lib/cni',
  '/var/log',
  '/etc/rancher/node',
  '/sys/',
  '/var/lib/drover/k3s-was-active',
]
/**
 * Paths of the step runner's temporary state: rollback copies, in-flight transactions and the firewall
 * rollback timer.
 */
const RUNNER_PATHS = [
  '/var/lib/drover/undo',
  '/run/drover',
  FIREWALL_LAYOUT.revert,
  FIREWALL_LAYOUT.transaction,
]

/** The permanent firewall rules that apply to new connections. */
const committedRules = ({ nft }: ReturnType<typeof readHostState>): string =>
  JSON.stringify(
    nft?.rules.filter(({ chain, expr }) => chain === 'edge' && !JSON.stringify(expr).includes('@armed')) ??
      [],
  )

const describeFile = (path: string): string => {
  const stat = lstatSync(path)
  const mode = (stat.mode & 0o7777).toString(8)
  if (stat.isSymbolicLink()) return `link ${readlinkSync(path)}`
  if (stat.isDirectory()) return `folder ${mode}`
  return `file ${mode} ${createHash('sha256').update(readFileSync(path)).digest('hex').slice(0, 16)}`
}

const walk = (root: string, folder: string): readonly string[] =>
  readdirSync(`${root}${folder}`).flatMap((name) => {
    const path = `${folder}/${name}`
    const children =
      lstatSync(`${root}${path}`).isDirectory() && statSync(`${root}${path}`).isDirectory()
        ? walk(root, path)
        : []
    return [path, ...children]
  })

/**
 * Captures everything on a host that a step could change, keyed by path. Files that k3s itself writes are
 * only included with `withK3s`.
 */
export const captureHostState = (root: string, withK3s = false): Readonly<Record<string, string>> => {
  const excluded = withK3s ? RUNNER_PATHS : [...K3S_PATHS, ...RUNNER_PATHS]
  const isExcluded = (path: string): boolean => excluded.some((prefix) => path.startsWith(prefix))
  const holdsOnlyTrialFiles = (path: string): boolean => {
    const files = path === FIREWALL_LAYOUT.folder ? walk(root, path) : []
    return files.length > 0 && files.every(isExcluded)
  }
  const paths = walk(root, '').filter((path) => !isExcluded(path) && !holdsOnlyTrialFiles(path))
  const fleet = readHostState(root)
  const { units, processes, mounts, nft, uploads } = fleet
  const loadedUnits = Object.entries(units).filter(
    ([, unit]) => unit.read !== null || unit.active !== 'inactive',
  )
  const state = loadedUnits.map(([name, unit]): [string, string] => [
    `unit ${name}`,
    `${unit.active} ${String(unit.enabled)} ${unit.read === null ? 'none' : 'read'}`,
  ])
  const files = paths.map((path): [string, string] => [path, describeFile(`${root}${path}`)])
  return Object.fromEntries<string>([
    ...files,
    ...state,
    ['rules', committedRules(fleet)],
    ['world', withK3s ? JSON.stringify({ processes, mounts, nft, uploads }) : ''],
  ])
}
