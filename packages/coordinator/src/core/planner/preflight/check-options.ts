import { createMessage, type Finding, type K3sConfig, type PlannerInput } from '@drover/protocol'
import { CRITICAL_OPTIONS, criticalValueOf, itemsOf, settingsIn } from '@drover/protocol/options'
import { k3sOptionsFor } from '@drover/protocol/spec'
import { type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { hostConfig } from '../desired-state/host-config.ts'
import { finding } from '../finding.ts'

const WILDCARDS: readonly string[] = ['0.0.0.0', '::']

const addressesOf = (input: PlannerInput, { id }: Member): readonly string[] => {
  const { ip = '', secondIp } = input.resolved.node[id] ?? {}
  return secondIp === undefined ? [ip] : [ip, secondIp]
}

/** The kubelet's `node-ip` would override the address that Drover chose, unless it only picks an IP family. */
const checkKubeletAddress = (input: PlannerInput, member: Member, options: K3sConfig): readonly Finding[] => {
  const own = addressesOf(input, member)
  return settingsIn({ 'kubelet-arg': [...itemsOf(options['kubelet-arg'])] })
    .filter(({ flag }) => flag === 'node-ip')
    .filter(({ value }) => !value.split(',').every((ip) => [...WILDCARDS, ...own].includes(ip)))
    .map(({ value }) => {
      const args = { host: member.name, value, ip: own.join(',') }
      return finding('fatal', createMessage('finding.option.node-ip', args), [member.id])
    })
}

/** Other hosts reach k3s and the kubelet at the node address. */
const checkBindAddress = (input: PlannerInput, member: Member, options: K3sConfig): readonly Finding[] => {
  const [value] = itemsOf(options['bind-address'])
  const own = addressesOf(input, member)
  if (value === undefined || [...WILDCARDS, ...own].includes(value)) return []
  const isAnotherHosts = Object.values(input.resolved.node).some(({ ip }) => ip === value)
  const message = createMessage('finding.option.bind-address', {
    host: member.name,
    value,
    ip: own.join(','),
  })
  return [finding(isAnotherHosts ? 'fatal' : 'asks', message, [member.id])]
}

/** The settings that k3s will run with. Those that an adoption kept on the host override Drover's. */
const effectiveConfigOf = (input: PlannerInput, { id, own }: Member): K3sConfig => ({
  ...hostConfig(input, id),
  ...Object.fromEntries(Object.entries(own.config?.kept ?? {}).map(([key, values]) => [key, [...values]])),
})

/**
 * k3s compares its critical options only when a server joins. A change for all servers therefore works one
 * restart at a time, and restart-order.ts puts those restarts before any join.
 */
const checkCriticalOptions = (input: PlannerInput): readonly Finding[] => {
  const servers = remainingMembersOf(input, 'server')
  const [first, ...others] = servers.map((server) => ({ server, config: effectiveConfigOf(input, server) }))
  const isJoining = servers.some(
    ({ id, own }) => own.k3s?.wasActive !== true && input.resolved.adopts?.includes(id) !== true,
  )
  if (first === undefined || !isJoining) return []
  return CRITICAL_OPTIONS.flatMap((option) => {
    const valueIn = (config: K3sConfig): string =>
      criticalValueOf(config, option) || (option === 'disable' ? 'without servicelb' : 'not set')
    const other = others.find(({ config }) => valueIn(config) !== valueIn(first.config))
    if (other === undefined) return []
    const args = {
      option,
      host: first.server.name,
      value: valueIn(first.config),
      other: other.server.name,
      otherValue: valueIn(other.config),
    }
    const on = [first.server.id, other.server.id]
    return [finding('fatal', createMessage('finding.option.mismatch', args), on)]
  })
}

/** Checks the k3s options that depend on the hosts' addresses and roles, or on what an adoption kept. */
export const checkHostOptions = (input: PlannerInput): readonly Finding[] => [
  ...remainingMembersOf(input).flatMap((member) => {
    const options = k3sOptionsFor(input.spec, member.role, member.name)
    return [...checkKubeletAddress(input, member, options), ...checkBindAddress(input, member, options)]
  }),
  ...checkCriticalOptions(input),
]
