import type { HostStateSection } from '@drover/protocol'

/**
 * The kernel modules that k3s and add-ons need, each with a path that exists when the module is loaded or
 * built in.
 */
export const K3S_KERNEL_MODULES: Readonly<Record<string, string>> = {
  overlay: '/sys/module/overlay',
  br_netfilter: '/proc/sys/net/bridge/bridge-nf-call-iptables',
  nf_conntrack: '/proc/sys/net/netfilter/nf_conntrack_max',
  vxlan: '/sys/module/vxlan',
  wireguard: '/sys/module/wireguard',
  ip_tables: '/proc/net/ip_tables_names',
  iptable_nat: '/sys/module/iptable_nat',
  nf_tables: '/sys/module/nf_tables',
  nft_compat: '/sys/module/nft_compat',
  xt_comment: '/sys/module/xt_comment',
  dummy: '/sys/module/dummy',
  iscsi_tcp: '/sys/module/iscsi_tcp',
}

/**
 * The input for detecting kernel modules. `loaded`, `builtin` and `available` are the contents of
 * /proc/modules, modules.builtin and modules.dep, or null if unreadable. `existingPaths` lists the paths in
 * {@link K3S_KERNEL_MODULES} that exist.
 */
export type KernelModuleSources = {
  readonly loaded: string | null
  readonly builtin: string | null
  readonly available: string | null
  readonly existingPaths: ReadonlySet<string>
}

/**
 * Returns the state of each required kernel module. A module is only reported missing if modules.dep was
 * readable.
 */
export const kernelModuleStates = (sources: KernelModuleSources): HostStateSection['modules'] => {
  const loaded = new Set((sources.loaded ?? '').split('\n').map((line) => line.split(' ')[0] ?? ''))
  const found: HostStateSection['modules'] = {}
  for (const [name, indicatorPath] of Object.entries(K3S_KERNEL_MODULES)) {
    const state = moduleState({ name, indicatorPath, loaded, sources })
    if (state !== null) found[name] = state
  }
  return found
}

type ModuleQuery = {
  readonly name: string
  readonly indicatorPath: string
  readonly loaded: ReadonlySet<string>
  readonly sources: KernelModuleSources
}

const moduleState = ({
  name,
  indicatorPath,
  loaded,
  sources,
}: ModuleQuery): HostStateSection['modules'][string] | null => {
  if (loaded.has(name)) return 'loaded'
  if (isListed(sources.builtin, name) || sources.existingPaths.has(indicatorPath)) return 'builtin'
  if (isListed(sources.available, name)) return 'available'
  return sources.available === null ? null : 'missing'
}

/**
 * Lines in modules.builtin and modules.dep start with a path such as kernel/net/bridge/br_netfilter.ko.xz.
 * Dashes and underscores are interchangeable.
 */
const isListed = (text: string | null, name: string): boolean => {
  if (text === null) return false
  const pattern = name.replaceAll('_', '[_-]')
  return new RegExp(`(?:^|/)${pattern}\\.ko(?:\\.(?:xz|gz|zst))?(?::|$)`, 'm').test(text)
}

/** Parses the root `cgroup.controllers` file of cgroup v2, which lists the controllers on one line. */
export const parseCgroupV2Controllers = (text: string): string[] =>
  text.split(/\s+/).filter((name) => name !== '')

/**
 * Parses the enabled cgroup v1 controllers from /proc/cgroups. The columns are name, hierarchy, count and
 * enabled.
 */
export const parseCgroupV1Controllers = (text: string): string[] =>
  text.split('\n').flatMap((line) => {
    const [name = '', , , enabled] = line.split(/\s+/)
    return !name.startsWith('#') && enabled === '1' ? [name] : []
  })

/** Returns the active swap in MB from /proc/swaps, excluding zram. */
export const parseSwapMb = (text: string): number =>
  text
    .split('\n')
    .slice(1)
    .reduce((sum, line) => {
      const [device = '', , kib = '0'] = line.split(/\s+/)
      return device === '' || device.startsWith('/dev/zram') ? sum : sum + Math.floor(Number(kib) / 1024)
    }, 0)
