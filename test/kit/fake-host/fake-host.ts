import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { COPY_FRAME, type CopyStanding, DroverError, FIREWALL, K3S, ROUTE, VIP } from '@drover/protocol'
import {
  copyDatabase,
  createFileReader,
  createFileWriter,
  type Download,
  etcdBy,
  hostFrom,
  type HostWriter,
  K3S_TOOLS,
  kubeBy,
  type LogLines,
  type Loopback,
  type LoopbackAnswer,
  type LoopbackRequest,
  objectKeys,
  type RunResult,
  setSysctl,
  type Upload,
  verbsBy,
  whichIn,
} from '@drover/agent'
import { askEtcd, copyMember, promoteLearner, takeOut } from './sim-etcd.ts'
import { cutMove, deleteLink } from './sim-k3s.ts'
import { askApi, runKubectl } from './sim-kubectl.ts'
import { beginReset, isReset } from './sim-reset.ts'
import { expireArmed, listNft, loadNft } from './sim-nft.ts'
import { addServiceRoute, dropRoutesOf, dropServiceRoute, endRoute } from './sim-route.ts'
import { simReload, simUnit, simUnitDo } from './sim-systemd.ts'
import { runUfw } from './sim-ufw.ts'
import { changeWorld, readWorld, type SimWorld, unitOf } from './world.ts'

export type FakeHostOptions = {
  /** The directory that acts as `/`. */
  readonly root: string
  /** Returns the bytes served at a download URL. */
  readonly origin?: (url: string) => Uint8Array | null
  /** Overrides responses from the host's k3s and etcd. Return undefined to use the simulated response. */
  readonly answer?: (request: LoopbackRequest) => LoopbackAnswer | null | undefined
}

const ok = { code: 0, stdout: '', stderr: '', timedOut: false } as const

const askVersion = (root: string, path: string): RunResult => {
  const version = /^k3s (v\S+)/.exec(readFileSync(`${root}${path}`, 'utf8'))?.[1]
  return version === undefined
    ? { ...ok, code: 126, stderr: 'Exec format error' }
    : { ...ok, stdout: `k3s version ${version} (0a1b2c3d)\ngo version go1.26\n` }
}

const download = async (
  options: FakeHostOptions,
  wanted: Download,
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
const uploadedTo = (root: string, url: string): CopyStanding => {
  const { bytes, total } = readWorld(root).uploads[url] ?? { bytes: 0, total: 1 }
  return { bytes, total, whole: bytes === total }
}

const upload = (root: string, { url, from, sealer }: Upload): { sent: number } => {
  const { head, layout, seal } = sealer
  const plain = readFileSync(`${root}${from}`)
  const frames = Array.from({ length: layout.frames }, (_, index) =>
    seal(index, plain.subarray(index * COPY_FRAME, (index + 1) * COPY_FRAME)),
  )
  const sha256 = createHash('sha256')
    .update(Buffer.concat([head, ...frames]))
    .digest('hex')
  changeWorld(
    root,
    ({ uploads }) => void (uploads[url] = { bytes: layout.total, total: layout.total, sha256 }),
  )
  return { sent: layout.total }
}

type Ran = { readonly tool: string; readonly args: readonly string[]; readonly stdin: string }

/** Tools bundled with k3s behave the same as the host's own. */
const plainName = (tool: string): string => tool.replace(/^k3s\//, '')

const hasTool = (root: string, tool: string): boolean =>
  tool.startsWith('k3s/')
    ? existsSync(`${root}${K3S_TOOLS}/${plainName(tool)}`)
    : !tool.startsWith('ip6tables')

const readTool = (root: string, tool: string, args: readonly string[]): RunResult => {
  const world = readWorld(root)
  if (args[1] === 'tables')
    return { ...ok, stdout: world.nftTables.map((name) => `table ${name}\n`).join('') }
  if (tool === 'ss') return { ...ok, stdout: world.sockets[args[0] ?? ''] ?? '' }
  if (tool !== 'nft') return { ...ok, stdout: tool === 'iptables-save' ? world.iptables : '' }
  const listed = listNft(world, args)
  return listed === null
    ? { ...ok, code: 1, stderr: 'Error: No such file or directory' }
    : { ...ok, stdout: listed }
}

const runNft = (root: string, world: SimWorld, args: readonly string[]): RunResult => {
  if (args[0] === 'delete') {
    world.nftTables = world.nftTables.filter((name) => name !== args.slice(2).join(' '))
    return ok
  }
  const stderr = loadNft(root, world, args.at(-1) ?? '')
  return { ...ok, code: stderr === '' ? 0 : 1, stderr }
}

/** The files that the Longhorn prerequisite packages install. */
const INSTALLED = ['/usr/sbin/iscsid', '/usr/sbin/mount.nfs', '/etc/systemd/system/iscsid.service']

const runUnit = (root: string, world: SimWorld, args: readonly string[]): void => {
  const unit = String(args[0]).replace('--unit=', '')
  if (args.includes('--cluster-reset')) beginReset(world, unit, args)
  else if (args.includes('ufw')) runUfw(root, args.slice(args.indexOf('ufw') + 1))
  else if (args.includes('certificate')) world.ledger.push('certificates aside')
  else if (args.includes('open-iscsi')) for (const path of INSTALLED) writeFileSync(`${root}${path}`, '')
  else if (!args.includes('--wait')) world.timers[`${unit}.timer`] = args.slice(args.indexOf('--') + 1)
}

const runTool = (root: string, { tool, args, stdin }: Ran): RunResult =>
  changeWorld(root, (world) => {
    if (tool === 'nft') return runNft(root, world, args)
    if (tool === 'systemd-run') runUnit(root, world, args)
    if (tool === 'umount') world.mounts = world.mounts.filter((point) => point !== args.at(-1))
    if (tool === 'iptables-restore') world.iptables = stdin
    if (tool === 'ip') runIp(root, args)
    return ok
  })

const runIp = (root: string, args: readonly string[]): void => {
  if (args[0] === 'link') {
    deleteLink(root, args.at(-1) ?? '')
    dropRoutesOf(root, args.at(-1) ?? '')
  }
  if (args[2] === 'replace') addServiceRoute(root, args[5] ?? '')
  if (args[2] === 'delete') dropServiceRoute(root)
}

/** Sends requests to the host's simulated k3s and etcd. Nothing responds while k3s is down. */
const loopbackOf =
  ({ root, answer }: FakeHostOptions): Loopback =>
  async (request) => {
    const other = answer?.(request)
    if (other !== undefined) return other
    if (!isUp(root)) return null
    return request.url.startsWith('https://127.0.0.1:6443/')
      ? askApi(root, request.url)
      : askEtcd(root, request)
  }

const isUp = (root: string): boolean => readWorld(root).units['k3s']?.active === 'active'

const killIn = (root: string, pid: number): void =>
  changeWorld(root, (world) => {
    world.processes = world.processes.filter((one) => one.pid !== pid)
  })

const logIn = (root: string, name: string, after: string): LogLines => {
  const all = readWorld(root).units[name]?.log ?? []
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
  const files = { ...createFileReader(root), ...createFileWriter(root), freeBytes: async () => 10 ** 12 }
  const ask = loopbackOf(options)
  return hostFrom({
    files,
    units: {
      state: async (name) => simUnit(root, name),
      log: async (name, after) => logIn(root, name, after),
      ...verbsBy(async (verb, unit) => simUnitDo(root, verb, unit)),
      reload: async () => simReload(root),
    },
    tools: {
      has: async (tool) => hasTool(root, tool),
      read: async (tool, args) => readTool(root, plainName(tool), args),
      which: whichIn(files),
      askVersion: async (path) => askVersion(root, path),
      change: async (tool, args, stdin = '') => runTool(root, { tool: plainName(tool), args, stdin }),
    },
    kernel: {
      processes: async () => readWorld(root).processes,
      mounts: async () => readWorld(root).mounts,
      kill: async (pid) => killIn(root, pid),
      setSysctl: (name, value) => setSysctl(root, name, value),
    },
    sqlite: {
      objectKeys: (database) => objectKeys(root, database),
      copy: (wanted) => copyDatabase(root, wanted),
    },
    etcd: {
      ...etcdBy(ask),
      hears: async () => true,
      promote: async (id) => (isUp(root) ? promoteLearner(root, id) : null),
      remove: async (id) => (isUp(root) ? takeOut(root, id) : null),
      copy: async (wanted) => copyMember(root, wanted),
    },
    kube: {
      ...kubeBy(ask),
      kubectl: async (args) => runKubectl(root, args),
      changeShared: async () => (isUp(root) ? { status: 200, body: '' } : null),
    },
    net: {
      uploaded: async ({ url }) => uploadedTo(root, url),
      download: async (wanted) => download(options, wanted),
      upload: async (wanted) => upload(root, wanted),
    },
    pause: async () => undefined,
  })
}

/** Makes k3s log this line and fail to start from now on. Pass null to let it start again. */
export const setStartFault = (root: string, line: string | null): void =>
  changeWorld(root, (world) => {
    world.startFault = line
  })

/**
 * Ends the firewall trial, either by the kernel expiring the staged rules or by systemd running the rollback
 * timer.
 */
export const passWindow = (root: string, by: 'kernel' | 'timer'): void =>
  changeWorld(root, (world) => {
    if (by === 'kernel') return expireArmed(world)
    for (const [unit, command] of Object.entries(world.timers)) {
      loadNft(root, world, command.at(-1) ?? '')
      delete world.timers[unit]
    }
  })

/** Simulates another program running `nft flush ruleset`. */
export const flushRules = (root: string): void =>
  changeWorld(root, (world) => {
    world.nft = null
  })

/** Returns the ordered record of what the simulated k3s has done on the host. */
export const ledgerOf = (root: string): readonly string[] => readWorld(root).ledger

/** Simulates a power cut and reboot. Enabled units start again, with new invocation IDs. */
export const powerCycle = (root: string): void => {
  const enabled = [FIREWALL.unit, ROUTE.unit, VIP.unit, 'k3s', 'k3s-agent'].filter(
    (name) => readWorld(root).units[name]?.enabled === true,
  )
  changeWorld(root, (world) => {
    world.nft = null
    world.timers = {}
    if (world.units['k3s']?.active === 'activating') cutMove(root, world)
    for (const name of Object.keys(world.units).filter(isReset)) delete world.units[name]
    for (const unit of Object.values(world.units))
      Object.assign(unit, { active: 'inactive', invocation: '', restarts: 0, read: null })
    world.processes = []
    world.mounts = ['/']
    unitOf(world, 'k3s')
  })
  rmSync(`${root}/run/systemd`, { recursive: true, force: true })
  endRoute(root)
  simReload(root)
  for (const name of enabled) simUnitDo(root, 'start', name)
}

/** Returns file content that the fake host treats as a k3s binary of this version. */
export const fakeBinary = (version: string): Uint8Array =>
  new TextEncoder().encode(`k3s ${version}\n${K3S.binary}\n`)
