import type { HostCheckCode, Role } from '@drover/protocol'
import { k3sOptionsFor, podNetworkOf } from '@drover/protocol/spec'
import {
  MAX_CLOCK_OFFSET_MS,
  unmetContainerRequirements,
  unmetControllers,
  unmetModules,
} from '@drover/protocol/systems'
import { faultsWithCode, type HostCheck } from './check.ts'

/** The minimum memory from the k3s requirements page. */
export const MIN_MEMORY_MB: Readonly<Record<Role, number>> = { server: 2_048, agent: 512 }
/** Beyond this, logs and leases become misleading. */
const NOTABLE_CLOCK_OFFSET_MS = 30_000

export const checkCgroupControllers: HostCheck = ({ measured: { traits } }) =>
  traits?.controllers === undefined
    ? null
    : faultsWithCode('finding.controllers', unmetControllers(traits.controllers, traits.bootLine))

export const checkMemory: HostCheck = ({ role, measured: { memoryMb: have } }) =>
  have < MIN_MEMORY_MB[role] ? [['note', { have, role, need: MIN_MEMORY_MB[role] }]] : []

/** Skips an unreachable host, whose offset is outdated and is measured again when it connects. */
export const checkClock: HostCheck = ({ host, measured: { clockOffsetMs: offset } }) => {
  if (!host.online.value) return null
  const off = Math.abs(offset)
  return off <= NOTABLE_CLOCK_OFFSET_MS ? [] : [[off > MAX_CLOCK_OFFSET_MS ? 'fatal' : 'note', { offset }]]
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

export const checkKernelModules: HostCheck = ({ measured: { modules = {} }, spec }) => {
  if (Object.keys(modules).length === 0) return null
  const isMissing = (name: string): boolean => modules[name] === 'missing'
  return faultsWithCode('finding.modules', unmetModules(isMissing, podNetworkOf(spec).modules))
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
