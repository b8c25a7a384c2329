import { spawn, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { copyFileSync, existsSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs'
import { replaceSymlink, readLink, readText, writeAtomically } from '../files.ts'
import type { FakeK3sContext } from '../context.ts'

const runQuietly = (command: string, ...args: readonly string[]): boolean =>
  spawnSync(command, args, { stdio: 'ignore' }).status === 0

/** The name of the directory in `data` that a k3s release unpacks into. */
export const unpackedReleaseDirName = (version: string): string =>
  createHash('sha256').update(version).digest('hex')

/**
 * Creates `data/<hash>/bin` and `data/current`, plus `data/previous` after an upgrade. Returns false if the
 * release was already unpacked.
 */
export function unpackRelease(context: FakeK3sContext): boolean {
  const data = `${context.paths.data}/data`
  const name = unpackedReleaseDirName(context.version)
  if (existsSync(`${data}/${name}/bin/containerd-shim-runc-v2`)) return false
  context.log('info', `Acquiring lock file ${data}/.lock`)
  context.log('info', `Preparing data dir ${data}/${name}`)
  mkdirSync(`${data}/${name}/bin`, { recursive: true })
  writeAtomically(`${data}/.lock`, '')
  mkdirSync(`${data}/cni`, { recursive: true })
  const before = readLink(`${data}/current`)
  if (before !== undefined) replaceSymlink(`${data}/previous`, before)
  replaceSymlink(`${data}/current`, `${data}/${name}`)
  copyFileSync('/bin/sleep', `${data}/${name}/bin/containerd-shim-runc-v2`)
  return true
}

/**
 * The iptables programs that k3s bundles. The fake k3s links each to the host's xtables binary, even if the
 * host itself has no program of that name.
 */
const IPTABLES = ['iptables', 'ip6tables'].flatMap((name) => [name, `${name}-save`, `${name}-restore`])
const XTABLES = '/usr/sbin/xtables-nft-multi'

/** Installs the bundled tools and appends them to PATH, after the host's own, as k3s does. */
function installBundledTools(context: FakeK3sContext): void {
  const folder = `${context.paths.data}/data/current/bin/aux`
  mkdirSync(folder, { recursive: true })
  if (existsSync(XTABLES)) for (const name of IPTABLES) replaceSymlink(`${folder}/${name}`, XTABLES)
  if (existsSync('/usr/sbin/nft')) copyFileSync('/usr/sbin/nft', `${folder}/nft`)
  process.env['PATH'] = `${process.env['PATH'] ?? ''}:${folder}`
}

function shimRuns(context: FakeK3sContext): boolean {
  const wanted = `${context.paths.data}/data/`
  return readdirSync('/proc')
    .filter((name) => /^\d+$/.test(name))
    .some((pid) => (readText(`/proc/${pid}/cmdline`) ?? '').startsWith(wanted))
}

/** Starts a fake containerd shim. It outlives the unit, because the unit only kills its main process. */
function startShim(context: FakeK3sContext): void {
  if (shimRuns(context)) return
  const shim = `${context.paths.data}/data/${unpackedReleaseDirName(context.version)}/bin/containerd-shim-runc-v2`
  spawn(shim, ['infinity'], { detached: true, stdio: 'ignore' }).unref()
}

function mountOnce(kind: string, target: string): void {
  mkdirSync(target, { recursive: true })
  const mounts = readText('/proc/self/mounts') ?? ''
  if (!mounts.includes(` ${target} `)) runQuietly('mount', '-t', 'tmpfs', kind, target)
}

function addLink(name: string, kinds: readonly (readonly string[])[]): void {
  if (runQuietly('ip', 'link', 'set', name, 'up')) return
  if (kinds.some((kind) => runQuietly('ip', 'link', 'add', name, 'type', ...kind)))
    runQuietly('ip', 'link', 'set', name, 'up')
}

const CHAINS = [
  ['mangle', 'KUBE-KUBELET-CANARY'],
  ['nat', 'KUBE-SERVICES'],
  ['nat', 'FLANNEL-POSTRTG'],
  ['filter', 'KUBE-FIREWALL'],
  ['filter', 'FLANNEL-FWD'],
] as const

/** Like k3s, it carries on if the kernel refuses. */
function enableSysctl(name: string): void {
  try {
    if (readText(`/proc/sys/${name}`)?.trim() === '0') writeFileSync(`/proc/sys/${name}`, '1')
  } catch {
    // /proc/sys is read-only here.
  }
}

/** Creates what a node has even without pods: directories, sysctls, the VXLAN link and netfilter chains. */
export function prepareNode(context: FakeK3sContext, podCidr: string): void {
  mkdirSync(`${context.paths.run}/containerd`, { recursive: true, mode: 0o711 })
  mkdirSync(`${context.paths.kubelet}/pods`, { recursive: true, mode: 0o750 })
  for (const folder of [
    context.paths.flannel,
    `${context.paths.logs}/pods`,
    `${context.paths.logs}/containers`,
  ])
    mkdirSync(folder, { recursive: true })
  writeAtomically(
    `${context.paths.flannel}/subnet.env`,
    `FLANNEL_NETWORK=10.42.0.0/16\nFLANNEL_SUBNET=${podCidr.replace('.0/', '.1/')}\nFLANNEL_MTU=1450\nFLANNEL_IPMASQ=true\n`,
    0o644,
  )
  if (!context.settings.sideEffects) return
  installBundledTools(context)
  for (const name of ['net/ipv4/ip_forward', 'net/bridge/bridge-nf-call-iptables']) enableSysctl(name)
  addLink('flannel.1', [['vxlan', 'id', '1', 'dstport', '8472', 'nolearning'], ['dummy'], ['bridge']])
  for (const [table, chain] of CHAINS) runQuietly('iptables', '-w', '-t', table, '-N', chain)
}

/** True if `agent/pod-manifests` contains a static pod. */
export function hasStaticPod(context: FakeK3sContext): boolean {
  const folder = `${context.paths.agent}/pod-manifests`
  return existsSync(folder) && readdirSync(folder).length > 0
}

/** Creates the side effects of a first pod: a shim process, its mounts, the bridge and an IP reservation. */
export function startPod(context: FakeK3sContext): void {
  if (!context.settings.sideEffects) return
  startShim(context)
  mountOnce('shm', `${context.paths.run}/containerd/io.containerd.grpc.v1.cri/sandboxes/1f0e/shm`)
  mountOnce('tmpfs', `${context.paths.kubelet}/pods/5d8a/volumes/kubernetes.io~projected/kube-api-access`)
  writeAtomically(`${context.paths.cni}/networks/cbr0/10.42.0.2`, '1f0e\neth0')
  addLink('cni0', [['bridge']])
}
