// Chooses the memory that a host keeps from its pods. docs/guides/sick-hosts.md has the measurements.
import type { HostId, HostView, ResolvedConfig, Role } from '@drover/protocol'
import type { MemoryReserve } from '@drover/protocol/files'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'
import { keepsKubeletSettings } from './keep-settings.ts'
import { coordinatorOn } from '../firewall/resolve-firewall.ts'
import { usersKubeletSettings } from './users-settings.ts'

/** What k3s, containerd, the Drover agent and the system need on a host of up to 2 GB, in MiB. */
const BASE_MB = { server: 1024, agent: 384 }
const COORDINATOR_MB = 192
/** A larger host runs more pods, and a server caches more objects. This share of the rest is added. */
const GROWTH = { server: { share: 1 / 8, maxMb: 3072 }, agent: { share: 1 / 16, maxMb: 1664 } }
const MAX_SHARE = 0.65
const EVICTION = { share: 1 / 40, minMb: 100, maxMb: 500 }

/** A kernel update changes a host's memory a little, which shouldn't restart k3s. */
const nominalMbOf = (memoryMb: number): number => {
  const step = 2 ** Math.ceil(Math.log2(memoryMb)) / 8
  return Math.ceil(memoryMb / step) * step
}

export const chooseMemoryReserve = (memoryMb: number, runsCoordinator: boolean): MemoryReserve => {
  const total = nominalMbOf(memoryMb)
  const reserveAs = (role: Role): number => {
    const { share, maxMb } = GROWTH[role]
    const growth = Math.min(maxMb, Math.max(0, total - 2048) * share)
    return Math.round(
      Math.min(total * MAX_SHARE, BASE_MB[role] + growth + (runsCoordinator ? COORDINATOR_MB : 0)),
    )
  }
  const eviction = Math.min(Math.max(EVICTION.minMb, total * EVICTION.share), EVICTION.maxMb, total / 10)
  return { server: reserveAs('server'), agent: reserveAs('agent'), eviction: Math.round(eviction) }
}

export const withheldMbOf = ({ memoryReserves, roles }: ResolvedConfig, id: HostId): number => {
  const reserve = memoryReserves?.[id]
  return reserve === undefined ? 0 : reserve[roles[id] ?? 'agent'] + reserve.eviction
}

const reserveOf = (
  input: ResolveInput,
  host: HostView | undefined,
  role: Role,
): MemoryReserve | undefined => {
  const memoryMb = host?.measured?.value.memoryMb ?? 0
  if (host === undefined || memoryMb <= 0) return undefined
  const reserve = chooseMemoryReserve(memoryMb, coordinatorOn(input, host) !== null)
  const hasOwn = usersKubeletSettings(input.spec, host, role).some(({ name }) => name.endsWith('Reserved'))
  return hasOwn ? { ...reserve, server: 0, agent: 0 } : reserve
}

export const resolveMemoryReserves = (
  input: ResolveInput,
  roles: ResolvedConfig['roles'],
): Pick<ResolvedConfig, 'memoryReserves'> => {
  if (input.spec.reserveMemory !== true) return {}
  const isKept = keepsKubeletSettings(input)
  const entries = (Object.keys(roles) as HostId[]).flatMap((id) => {
    const before = input.previous?.memoryReserves?.[id]
    const fresh = reserveOf(input, input.view.hosts[id], roles[id] ?? 'agent')
    const reserve = isKept ? (before ?? fresh) : (fresh ?? before)
    return reserve === undefined ? [] : [[id, reserve] as const]
  })
  return { memoryReserves: Object.fromEntries(entries) }
}
