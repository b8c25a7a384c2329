import { compareVersions, type Role } from '@drover/protocol'
import { optionsFor } from '../../../spec/options.ts'
import { overlayOf } from '../../../spec/overlay.ts'
import type { Check } from './check.ts'

/** The minimum memory from the k3s requirements page. */
export const MEMORY_MB: Readonly<Record<Role, number>> = { server: 2_048, agent: 512 }
/**
 * Beyond `fatal`, certificates issued on one host may not be valid yet on another. Beyond `note`, logs and
 * leases become misleading.
 */
const CLOCK_MS = { note: 30_000, fatal: 300_000 } as const

/** k3s exits at startup without these cgroup controllers. */
const CONTROLLERS = ['cpu', 'cpuset', 'memory'] as const

/**
 * A Raspberry Pi reads its kernel command line from a one-line file. Other hosts have it in GRUB's settings.
 */
const toTurnOn = (controller: string, file = '/etc/default/grub'): string => {
  const words = `${controller === 'memory' ? 'cgroup_memory=1 ' : ''}cgroup_enable=${controller}`
  return file.endsWith('cmdline.txt')
    ? `sudo sed -i '1 s/$/ ${words}/' ${file}`
    : `sudo sed -i 's/^GRUB_CMDLINE_LINUX="/&${words} /' ${file} && sudo update-grub`
}

export const checkControllers: Check = ({ measured: { traits } }) => {
  const on = traits?.controllers
  if (on === undefined) return null
  return CONTROLLERS.filter((name) => !on.includes(name)).map((missing) => [
    'fatal',
    { missing, command: toTurnOn(missing, traits?.bootLine) },
  ])
}

export const checkCgroup: Check = ({ measured, role, spec }) => {
  if (measured.cgroup === 'v2') return []
  const told = [optionsFor(spec, role)['kubelet-arg'] ?? []].flat().includes('fail-cgroupv1=false')
  return compareVersions(spec.k3s.version, 'v1.35.0+k3s0') >= 0 && !told ? [['note']] : []
}

export const checkMemory: Check = ({ role, measured: { memoryMb: have } }) =>
  have < MEMORY_MB[role] ? [['note', { have, role, need: MEMORY_MB[role] }]] : []

export const checkClock: Check = ({ measured: { clockOffsetMs: offset } }) => {
  const off = Math.abs(offset)
  return off <= CLOCK_MS.note ? [] : [[off > CLOCK_MS.fatal ? 'fatal' : 'note', { offset }]]
}

/** etcd itself warns above this skew. It also allows for the error of measuring a clock. */
const APART_MS = 2_000

/** Reports only the clock with the larger offset, so that each pair is reported once. */
export const checkClockApart: Check = ({ host, measured: { clockOffsetMs: own }, role, servers }) => {
  if (role === 'agent') return []
  const apart = servers.flatMap(({ name, measured }) => {
    const other = measured?.value.clockOffsetMs ?? own
    const isFurther = Math.abs(own) > Math.abs(other) || (Math.abs(own) === Math.abs(other) && own > other)
    return name !== host.name && isFurther ? [{ other: name, ms: Math.abs(own - other) }] : []
  })
  const most = apart.toSorted((a, b) => b.ms - a.ms)[0]
  return most === undefined || most.ms <= APART_MS ? [] : [['note', most]]
}

/** Kernel modules that pods need, whether built in, loaded or loadable. */
const MODULES = ['overlay', 'br_netfilter', 'nf_conntrack', 'xt_comment']
/** iptables works with either the legacy or the nftables kernel modules. */
const TABLES = [['iptable_nat'], ['nf_tables', 'nft_compat']]

export const checkModules: Check = ({ measured: { modules = {} }, spec }) => {
  if (Object.keys(modules).length === 0) return null
  const isMissing = (name: string): boolean => modules[name] === 'missing'
  const wanted = [...MODULES, ...overlayOf(spec).modules]
  const missing = [
    ...wanted.filter(isMissing),
    ...(TABLES.every((names) => names.some(isMissing)) ? ['iptable_nat'] : []),
  ]
  return missing.length === 0 ? [] : [['fatal', { missing: missing.join(', ') }]]
}

/** Twice the kernel's default. */
const INSTANCES = 256

export const checkInotify: Check = ({ measured: { traits } }) => {
  if (traits?.inotify === undefined) return null
  const { instances } = traits.inotify
  return instances < INSTANCES ? [['note', { instances }]] : []
}

export const checkSwap: Check = ({ measured: { traits } }) => {
  const mb = traits?.swapMb
  if (mb === undefined) return null
  return mb === 0 ? [] : [['note', { mb }]]
}
