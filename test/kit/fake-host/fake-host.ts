import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import {
  BACKUP_FRAME_BYTES,
  type BackupUploadStatus,
  DroverError,
  FIREWALL_LAYOUT,
  K3S_LAYOUT,
  FALLBACK_ROUTE,
  VIP_SETTINGS,
} from '@drover/protocol'
import {
  copyDatabase,
  createFileReader,
  createFileWriter,
  type DownloadRequest,
  createEtcdReader,
  createHostFromSubsystems,
  type HostWriter,
  K3S_TOOLS_FOLDER,
  createKubeReader,
  type LogLines,
  type LoopbackClient,
  type LoopbackResponse,
  type LoopbackRequest,
  readKineObjectKeys,
  readKineObjects,
  replaceKineObjects,
  type RunResult,
  setSysctl,
  type UploadRequest,
  createUnitActions,
  createWhich,
} from '@drover/agent'
import { kubeletHealth, runK3sVersion } from '../host-model/k3s.ts'
import { POWERED_OFF_UNIT } from '../host-model/systemd.ts'
import {
  handleSimEtcdRequest,
  saveSimEtcdSnapshot,
  listSimPeerMembers,
  promoteSimLearner,
  removeSimMember,
} from './sim-etcd.ts'
import { maintainSimEtcd } from './sim-etcd-space.ts'
import { interruptEtcdMigration, deleteNetworkLink } from './sim-k3s.ts'
import { runSimDrill } from './sim-drill.ts'
import { changeSimObject, readSimObject } from './sim-objects.ts'
import { handleSimApiRequest, runSimKubectl } from './sim-kubectl.ts'
import { beginClusterReset, isClusterResetUnit } from './sim-reset.ts'
import { expireStagedRules, listSimNft, loadSimNft } from './sim-nft.ts'
import { PACKAGES_UNIT, runSimPackageManager } from './sim-packages.ts'
import { addServiceRoute, dropRoutesOf, dropServiceRoute, stopRouteUnit } from './sim-route.ts'
import { simDaemonReload, pollSimUnit, simSystemctl } from './sim-systemd.ts'
import { runSimUfw } from './sim-ufw.ts'
import { updateHostState, readHostState, type FakeHostState, ensureSimUnit } from './host-state.ts'
import { simReboot } from './sim-reboot.ts'
import { takeShadowCopy } from '../../../packages/agent/src/host/real/shadow/take-shadow-copy.ts'
import { runSimRestic } from './sim-restic.ts'

export type FakeHostOptions = {
  /** The directory that acts as `/`. */
  readonly root: string
  /** Returns the bytes served at a download URL. */
  readonly origin?: (url: string) => Uint8Array | null
  /** Overrides responses from the host's k3s and etcd. Return undefined to use the simulated response. */
  readonly answer?: (request: LoopbackRequest) => LoopbackResponse | null | undefined
}

const ok = { code: 0, stdout: '', stderr: '', timedOut: false } as const

const download = async (
  options: FakeHostOptions,
  wanted: DownloadRequest,
): Promise<{ bytes: number; sha256: string }> => {
  const bytes = options.origin?.(wanted.url) ?? null
  if (bytes === null) throw new DroverError('binary.origin', `${wanted.url} answered 404`)
  if (bytes.length > wanted.maxBytes) throw new DroverError('binary.origin', 'too large')
  const path = `${options.root}${wanted.to}`
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, bytes, { mode: 0o600 })
  wanted.onBytes(bytes.length, bytes.length)
  return { bytes: bytes.length, sha256: createHash('sha256').update(bytes).digest('hex') }
}

/**
 * Simulates a coordinator whose uploads never fail. The upload progress is stored in the host's simulated
 * state.
 */
const uploadStatusOf = (root: string, url: string): BackupUploadStatus => {
  const { bytes, total } = readHostState(root).uploads[url] ?? { bytes: 0, total: 1 }
  return { bytes, total, whole: bytes === total }
}

const upload = (root: string, { url, from, sealer }: UploadRequest): { sent: number } => {
  const { head, layout, seal } = sealer
  const plain = readFileSync(`${root}${from}`)
  const frames = Array.from({ length: layout.frames }, (_, index) =>
    seal(index, plain.subarray(index * BACKUP_FRAME_BYTES, (index + 1) * BACKUP_FRAME_BYTES)),
  )
  const sha256 = createHash('sha256')
    .update(Buffer.concat([head, ...frames]))
    .digest('hex')
  updateHostState(
    root,
    ({ uploads }) => void (uploads[url] = { bytes: layout.total, total: layout.total, sha256 }),
  )
  return { sent: layout.total }
}

type ToolCall = { readonly tool: string; readonly args: readonly string[]; readonly stdin: string }

/** Tools bundled with k3s behave the same as the host's own. */
const plainName = (tool: string): string => tool.replace(/^k3s\//, '')

const hasTool = (root: string, tool: string): boolean =>
  tool.startsWith('k3s/')
    ? existsSync(`${root}${K3S_TOOLS_FOLDER}/${plainName(tool)}`)
    : !tool.startsWith('ip6tables')

const readTool = (root: string, tool: string, args: readonly string[]): RunResult => {
  const state = readHostState(root)
  if (args[1] === 'tables')
    return { ...ok, stdout: state.nftTables.map((name) => `table ${name}\n`).join('') }
  if (tool === 'ss') return { ...ok, stdout: state.sockets[args[0] ?? ''] ?? '' }
  if (tool !== 'nft') return { ...ok, stdout: tool === 'iptables-save' ? state.iptables : '' }
  const listed = listSimNft(state, args)
  return listed === null
    ? { ...ok, code: 1, stderr: 'Error: No such file or directory' }
    : { ...ok, stdout: listed }
}

const runNft = (root: string, state: FakeHostState, args: readonly string[]): RunResult => {
  if (args[0] === 'delete') {
    if (args[3] === 'drover') state.nft = null
    state.nftTables = state.nftTables.filter((name) => name !== args.slice(2).join(' '))
    return ok
  }
  const stderr = loadSimNft(root, state, args.at(-1) ?? '')
  return { ...ok, code: stderr === '' ? 0 : 1, stderr }
}

const runUnit = (root: string, state: FakeHostState, args: readonly string[]): void => {
  const unit = String(args[0]).replace('--unit=', '')
  if (args.includes('--cluster-reset')) beginClusterReset(state, unit, args)
  else if (unit === 'drover-drill') runSimDrill(root)
  else if (unit === PACKAGES_UNIT) runSimPackageManager(root, state, args)
  else state.timers[`${unit}.timer`] = args.slice(args.indexOf('--') + 1)
}

const runCommand = (root: string, command: readonly string[]): RunResult => {
  if (command[0] === 'ufw') runSimUfw(root, command.slice(1))
  if (command.includes('certificate'))
    updateHostState(root, ({ ledger }) => ledger.push('certificates aside'))
  return ok
}

const runTool = (root: string, { tool, args, stdin }: ToolCall): RunResult =>
  updateHostState(root, (state) => {
    if (tool === 'nft') return runNft(root, state, args)
    if (tool === 'systemd-run') runUnit(root, state, args)
    if (tool === 'systemctl' && ['reboot', 'poweroff'].includes(args[0] ?? '')) simReboot(root, state)
    if (tool === 'umount') state.mounts = state.mounts.filter((point) => point !== args.at(-1))
    if (tool === 'iptables-restore') state.iptables = stdin
    if (tool === 'ip') runIp(root, args)
    return ok
  })

const runIp = (root: string, args: readonly string[]): void => {
  if (args[0] === 'link') {
    deleteNetworkLink(root, args.at(-1) ?? '')
    dropRoutesOf(root, args.at(-1) ?? '')
  }
  if (args[2] === 'replace') addServiceRoute(root, args[5] ?? '')
  if (args[2] === 'delete') dropServiceRoute(root)
}

/** Sends requests to the host's simulated k3s and etcd. Nothing responds while k3s is down. */
const loopbackOf =
  ({ root, answer }: FakeHostOptions): LoopbackClient =>
  async (request) => {
    const other = answer?.(request)
    if (other !== undefined) return other
    if (request.url.includes(':10248/')) return kubeletHealth(Object.entries(readHostState(root).units))
    if (!isUp(root)) return null
    return request.url.startsWith('https://127.0.0.1:6443/')
      ? (readSimObject(root, request.url) ?? handleSimApiRequest(root, request.url))
      : handleSimEtcdRequest(root, request)
  }

const isUp = (root: string): boolean => readHostState(root).units['k3s']?.active === 'active'

const killProcess = (root: string, pid: number): void =>
  updateHostState(root, (state) => {
    state.processes = state.processes.filter((one) => one.pid !== pid)
  })

const readUnitLog = (root: string, name: string, after: string): LogLines => {
  const all = readHostState(root).units[name]?.log ?? []
  return { lines: all.slice(after === '' ? 0 : Number(after)), cursor: String(all.length) }
}

/**
 * Creates a fake host in a directory. Files are real and use the production code, while systemd and k3s are
 * simulated just enough for the steps. The simulated state is stored next to the directory, so it survives a
 * killed process as it would on a real host.
 */
export const createFakeHost = (options: FakeHostOptions): HostWriter => {
  const { root } = options
  mkdirSync(root, { recursive: true })
  const files = {
    ...createFileReader(root),
    ...createFileWriter(root),
    freeBytes: async () => 10 ** 12,
    diskBytes: async () => 2 * 10 ** 12,
  }
  const loopback = loopbackOf(options)
  return createHostFromSubsystems({
    files,
    units: {
      state: async (name) => pollSimUnit(root, name),
      log: async (name, after) => readUnitLog(root, name, after),
      ...createUnitActions(async (verb, unit) => simSystemctl(root, verb, unit)),
      reload: async () => simDaemonReload(root),
      run: async ({ command }) => runCommand(root, command),
    },
    tools: {
      has: async (tool) => hasTool(root, tool),
      read: async (tool, args) => readTool(root, plainName(tool), args),
      which: createWhich(files),
      runVersion: async (path) => runK3sVersion(readFileSync(`${root}${path}`, 'utf8')),
      change: async (tool, args, stdin = '') => runTool(root, { tool: plainName(tool), args, stdin }),
    },
    kernel: {
      processes: async () => readHostState(root).processes,
      mounts: async () => readHostState(root).mounts,
      kill: async (pid) => killProcess(root, pid),
      setSysctl: (name, value) => setSysctl(root, name, value),
    },
    sqlite: {
      objects: (database, prefixes) => readKineObjects(`${root}${database}`, prefixes),
      replaceObjects: (database, objects) => replaceKineObjects(`${root}${database}`, objects),
      objectKeys: (database) => readKineObjectKeys(root, database),
      copy: (wanted) => copyDatabase(root, wanted),
    },
    etcd: {
      ...createEtcdReader(loopback),
      canReachPeer: async () => true,
      membersOfPeer: async (peer) => listSimPeerMembers(root, peer),
      promote: async (id) => (isUp(root) ? promoteSimLearner(root, id) : null),
      remove: async (id) => (isUp(root) ? removeSimMember(root, id) : null),
      maintain: async (request) => (isUp(root) ? maintainSimEtcd(root, request) : null),
      copy: async (wanted) => saveSimEtcdSnapshot(root, wanted),
    },
    kube: {
      ...createKubeReader(loopback),
      kubectl: async (args) => runSimKubectl(root, args),
      change: async (change) => (isUp(root) ? changeSimObject(root, change) : null),
      changeShared: async () => (isUp(root) ? { status: 200, body: '' } : null),
    },
    net: {
      answersMdns: async () => false,
      uploaded: async ({ url }) => uploadStatusOf(root, url),
      download: async (wanted) => download(options, wanted),
      upload: async (wanted) => upload(root, wanted),
      send: async () => undefined,
    },
    restic: {
      shadow: (copy) => takeShadowCopy(root, copy, new AbortController().signal),
      run: async (command) => runSimRestic(root, command),
      copy: async () => ({ hasRecords: false, bytes: 0 }),
    },
    pause: async () => undefined,
  })
}

/** Makes k3s log this line and fail to start from now on. Pass null to let it start again. */
export const setK3sStartFailure = (root: string, line: string | null): void =>
  updateHostState(root, (state) => {
    state.startFault = line
  })

/**
 * Rolls back uncommitted firewall rules as if their confirmation deadline had passed: either the kernel
 * expires them, or systemd runs the rollback timer.
 */
export const expireFirewallTrial = (root: string, by: 'kernel' | 'timer'): void =>
  updateHostState(root, (state) => {
    if (by === 'kernel') return expireStagedRules(state)
    for (const [unit, command] of Object.entries(state.timers)) {
      loadSimNft(root, state, command.at(-1) ?? '')
      delete state.timers[unit]
    }
  })

/** Simulates another program running `nft flush ruleset`. */
export const flushNftRuleset = (root: string): void =>
  updateHostState(root, (state) => {
    state.nft = null
  })

/** Returns the ordered record of what the simulated k3s has done on the host. */
export const readK3sEventLog = (root: string): readonly string[] => readHostState(root).ledger

/** Simulates a power cut and reboot. Enabled units start again, with new invocation IDs. */
export const powerCycle = (root: string): void => {
  const enabled = [FIREWALL_LAYOUT.unit, FALLBACK_ROUTE.unit, VIP_SETTINGS.unit, 'k3s', 'k3s-agent'].filter(
    (name) => readHostState(root).units[name]?.enabled === true,
  )
  updateHostState(root, (state) => {
    state.nft = null
    state.timers = {}
    if (state.units['k3s']?.active === 'activating') interruptEtcdMigration(root, state)
    for (const name of Object.keys(state.units).filter(isClusterResetUnit)) delete state.units[name]
    for (const unit of Object.values(state.units)) Object.assign(unit, POWERED_OFF_UNIT)
    state.processes = []
    state.mounts = ['/']
    ensureSimUnit(state, 'k3s')
  })
  rmSync(`${root}/run/systemd`, { recursive: true, force: true })
  stopRouteUnit(root)
  simDaemonReload(root)
  for (const name of enabled) simSystemctl(root, 'start', name)
}

/** Returns file content that the fake host treats as a k3s binary of this version. */
export const fakeK3sBinary = (version: string): Uint8Array =>
  new TextEncoder().encode(`k3s ${version}\n${K3S_LAYOUT.binary}\n`)
