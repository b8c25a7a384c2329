import {
  allLabelsOf,
  formatMessage,
  type HostChecks,
  type HostResponse,
  type Inventory,
  remedyFor,
} from '@drover/protocol'
import { formatDuration, pluralize } from '@drover/protocol/summary'
import { sanitizeText } from '../../sanitize-text.ts'
import { alignColumns } from '../text/columns.ts'
import { failedCheckRows } from './host-checks.ts'
import { etcdMemberLabel, hostStateLabel } from './listings.ts'
import { describeOsUpdates } from './os-updates.ts'
import { formatLatency } from '../text/units.ts'

type HostDetails = {
  readonly now: number
  readonly checks: HostChecks
  /** The rendered section with the host's conditions. */
  readonly conditions?: string
}

/** Renders `describe host`: everything known about a host, with the age of each section. */
export const describeHost = (host: HostResponse, { now, checks, conditions = '' }: HostDetails): string => {
  const age = (section: string): string => {
    const at = host.seenAt[section]
    return at === undefined
      ? 'not reported yet'
      : `${formatDuration(now - at)} ago${host.stale.includes(section) ? ', STALE: too old to plan with' : ''}`
  }
  return sanitizeText(
    [
      heading(host, now),
      conditions,
      `\nk3s (${age('facts')})\n${unit(host)}`,
      `\nFirewall (${age('facts')})\n${firewall(host)}`,
      `\nOS updates (${age('facts')})\n${describeOsUpdates(host, now)}`,
      `\nHardware (${age('hardware')})\n${hardware(host.inventory)}`,
      `\nNetwork (${age('network')})\n${network(host.inventory)}`,
      `\nState (${age('state')})\n${state(host.inventory)}`,
      host.findings.length === 0
        ? ''
        : `\nFindings\n${host.findings.map((finding) => `  ${[formatMessage(finding), remedyFor(finding)].filter(Boolean).join(': ')}\n`).join('')}`,
      failedChecksText(checks),
    ].join(''),
  )
}

const failedChecksText = (checks: HostChecks): string => {
  const rows = failedCheckRows(checks)
  return rows.length === 0
    ? ''
    : `\nChecks for k3s\n${alignColumns(rows, 0)
        .map((row) => `  ${row}\n`)
        .join('')}`
}

const orDash = (value: string | null): string => value ?? '-'

const heading = (host: HostResponse, now: number): string => {
  const labels = Object.entries(allLabelsOf(host)).map(([key, value]) => `${key}=${value}`)
  const clock = host.clockOffsetMs === null ? '-' : `${String(host.clockOffsetMs)} ms`
  return [
    `Host ${host.name}   ${[...new Set([hostStateLabel(host), host.online ? 'connected' : host.poweredOff === true ? 'powered off' : 'unreachable'])].join('   ')}   from ${orDash(host.address)}\n`,
    `  id ${host.id}   key ${host.fingerprint}   Drover agent ${orDash(host.agentVersion)}   enrolled ${formatDuration(now - host.enrolledAt)} ago\n`,
    `  cluster ${orDash(host.cluster)}   role ${orDash(host.role)}   node ${orDash(host.node)}   clock ${clock}\n`,
    `  labels ${labels.join(', ') || '-'}\n`,
  ].join('')
}

const unit = ({ k3s, etcd, online }: HostResponse): string => {
  if (k3s === null) return '  none\n'
  const member = etcd === null ? '' : `  etcd ${etcdMemberLabel(etcd)}, member ${etcd.id}\n`
  return `  ${online ? k3s.state : `unknown (last reported: ${k3s.state})`}   ${k3s.version ?? ''}\n${member}${k3s.lastFatal === null ? '' : `  last fatal line: ${k3s.lastFatal}\n`}`
}

const firewall = ({ firewall: seen }: HostResponse): string => {
  if (seen === null) return '  no report yet\n'
  const rules = seen.rules === null ? '' : `, rules ${seen.rules.slice(0, 12)}`
  const repairs = seen.repairs === 0 ? '' : `, restored ${pluralize(seen.repairs, 'time')}`
  return `  ${seen.state}${rules}${repairs}\n${seen.unread === null ? '' : `  couldn't be read: ${seen.unread}\n`}${seen.inCharge === null ? '' : `  another firewall is in charge: ${seen.inCharge}\n`}`
}

const joinNonEmpty = (...parts: readonly string[]): string => parts.filter((part) => part !== '').join(' ')

const hardware = ({ hardware: seen }: Inventory): string =>
  seen === undefined
    ? '  -\n'
    : [
        `  ${joinNonEmpty(seen.system.manufacturer, seen.system.model, seen.system.virtual ? '(virtual)' : '') || 'unknown model'}   BIOS ${joinNonEmpty(seen.bios.vendor, seen.bios.version) || 'unknown'}\n`,
        `  ${seen.os.distro} ${seen.os.release}, kernel ${seen.os.kernel}, ${seen.os.arch}\n`,
        `  ${pluralize(seen.cpu.cores, 'CPU')} ${seen.cpu.brand}, ${String(seen.memoryMb)} MB of memory\n`,
        ...seen.disks.map(
          (disk) =>
            `  disk ${joinNonEmpty(disk.device, disk.type, `${String(disk.sizeMb)} MB`, disk.model)}\n`,
        ),
      ].join('')

const network = ({ network: seen }: Inventory): string =>
  seen === undefined
    ? '  -\n'
    : [
        ...seen.nics.map(
          (nic) =>
            `  ${nic.name} ${nic.state} ${nic.mac} mtu ${String(nic.mtu)} ${nic.kind ?? 'hardware'}: ${nic.addresses.map((one) => `${one.ip}/${String(one.prefix)}`).join(', ') || 'no address'}\n`,
        ),
        seen.defaultRoute === null
          ? '  default route: none\n'
          : `  default route: ${seen.defaultRoute.via ?? 'direct'} on ${seen.defaultRoute.iface}   evidence: ${seen.defaultRoute.evidence}\n`,
        ...seen.routes
          .filter((route) => route.dst !== 'default')
          .map(
            (route) =>
              `  route ${route.dst} ${route.via === null ? 'direct' : `via ${route.via}`} on ${route.dev} metric ${String(route.metric)} table ${route.table}\n`,
          ),
      ].join('')

const state = ({ state: seen }: Inventory): string =>
  seen === undefined
    ? '  -\n'
    : [
        `  cgroup ${seen.cgroup}   ports in use: ${seen.usedPorts.join(', ') || 'none that k3s needs'}\n`,
        `  data disk ${seen.data.path} ${seen.data.filesystem}, ${String(seen.data.freeMb)} MB free, fsync p99 ${seen.data.fsyncP99Us === null ? 'not measured' : formatLatency(seen.data.fsyncP99Us)}\n`,
        `  modules ${Object.entries(seen.modules)
          .map(([name, is]) => `${name} ${is}`)
          .join(', ')}\n`,
        seen.foreignK3s.length === 0
          ? ''
          : `  a k3s that Drover didn't install: ${seen.foreignK3s.join(', ')}\n`,
      ].join('')
