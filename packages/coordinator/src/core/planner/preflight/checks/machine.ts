import type { HostCheckCode, Role } from '@drover/protocol'
import { k3sOptionsFor, podNetworkOf } from '@drover/protocol/spec'
import { unmetContainerRequirements } from '@drover/protocol/systems'
import { faultsWithCode, type HostCheck } from './check.ts'

/** The minimum memory from the k3s requirements page. */
export const MIN_MEMORY_MB: Readonly<Record<Role, number>> = { server: 2_048, agent: 512 }
/**
 * Beyond `fatal`, certificates issued on one host may not be valid yet on another. Beyond `note`, logs and
 * leases become misleading.
 */
const MAX_CLOCK_OFFSET_MS = { note: 30_000, fatal: 300_000 } as const

/** k3s exits at startup without these cgroup controllers. */
const CONTROLLERS = ['cpu', 'cpuset', 'memory'] as const

/** A Raspberry Pi reads its kernel command line from a one-line file. Other hosts have it in GRUB's settings. */
const enableControllerCommand = (controller: string, file = '/etc/default/grub'): string => {
  const kernelArgs = `${controller === 'memory' ? 'cgroup_memory=1 ' : ''}cgroup_enable=${controller}`
  return file.endsWith('cmdline.txt')
    ? `sudo sed -i '1 s/$/ ${kernelArgs}/' ${file}`
    : `sudo sed -i 's/^GRUB_CMDLINE_LINUX="/&${kernelArgs} /' ${file} && sudo update-grub`
}

export const checkCgroupControllers: HostCheck = ({ measured: { traits } }) => {
  const on = traits?.controllers
  if (on === undefined) return null
  return CONTROLLERS.filter((name) => !on.includes(name)).map((missing) => [
    'fatal',
    { missing, command: enableControllerCommand(missing, traits?.bootLine) },
  ])
}

export const checkMemory: HostCheck = ({ role, measured: { memoryMb: have } }) =>
  have < MIN_MEMORY_MB[role] ? [['note', { have, role, need: MIN_MEMORY_MB[role] }]] : []

/** Skips an unreachable host, whose offset is outdated and is measured again when it connects. */
export const checkClock: HostCheck = ({ host, measured: { clockOffsetMs: offset } }) => {
  if (!host.online.value) return null
  const off = Math.abs(offset)
  return off <= MAX_CLOCK_OFFSET_MS.note
    ? []
    : [[off > MAX_CLOCK_OFFSET_MS.fatal ? 'fatal' : 'note', { offset }]]
}

/** etcd itself warns above this skew. The limit is also wide enough for measurement error. */
const MAX_CLOCK_SKEW_MS = 2_000

/**
 * Reports clock skew between servers. Only the server with the larger clock offset gets the finding, so that
 * each pair is reported once.
 */
export const checkClockSkew: HostCheck = ({ host, measured: { clockOffsetMs: own }, role, servers }) => {
  if (role === 'agent') return []
  const apart = servers.flatMap(({ name, measured }) => {
    const other = measured?.value.clockOffsetMs ?? own
    const isFurther = Math.abs(own) > Math.abs(other) || (Math.abs(own) === Math.abs(other) && own > other)
    return name !== host.name && isFurther ? [{ other: name, ms: Math.abs(own - other) }] : []
  })
  const largest = apart.toSorted((a, b) => b.ms - a.ms)[0]
  return largest === undefined || largest.ms <= MAX_CLOCK_SKEW_MS ? [] : [['note', largest]]
}

/** Kernel modules that pods need, whether built in, loaded or loadable. */
const MODULES = ['overlay', 'br_netfilter', 'nf_conntrack', 'xt_comment']
/** iptables works with either the legacy or the nftables kernel modules. */
const TABLES = [['iptable_nat'], ['nf_tables', 'nft_compat']]

export const checkKernelModules: HostCheck = ({ measured: { modules = {} }, spec }) => {
  if (Object.keys(modules).length === 0) return null
  const isMissing = (name: string): boolean => modules[name] === 'missing'
  const wanted = [...MODULES, ...podNetworkOf(spec).modules]
  const missing = [
    ...wanted.filter(isMissing),
    ...(TABLES.every((names) => names.some(isMissing)) ? ['iptable_nat'] : []),
  ]
  return missing.length === 0 ? [] : [['fatal', { missing: missing.join(', ') }]]
}

/** The recommended minimum for fs.inotify.max_user_instances: twice the kernel's default. */
const MIN_INOTIFY_INSTANCES = 256

export const checkInotify: HostCheck = ({ measured: { traits } }) => {
  if (traits?.inotify === undefined) return null
  const { instances } = traits.inotify
  return instances < MIN_INOTIFY_INSTANCES ? [['note', { instances }]] : []
}

export const checkSwap: HostCheck = ({ measured: { traits } }) => {
  const mb = traits?.swapMb
  if (mb === undefined) return null
  return mb === 0 ? [] : [['note', { mb }]]
}

export const checkContainer =
  (code: HostCheckCode): HostCheck =>
  ({ spec, role, host, measured: { traits } }) =>
    traits?.container === undefined
      ? []
      : faultsWithCode(
          code,
          unmetContainerRequirements(traits.container, k3sOptionsFor(spec, role, host.name), spec.files),
        )

export const checkPageSize: HostCheck = ({ measured: { traits } }) => {
  const kb = traits?.pageKb
  if (kb === undefined) return null
  return kb > 4 ? [['note', { kb }]] : []
}
