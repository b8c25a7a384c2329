// Turns a plan's effects into the phrases that its headline, the CLI, the history and the audit log show.
import {
  compareK3sVersions,
  createMessage,
  type Effect,
  type EffectKind,
  formatMessage,
  type HostId,
  type Message,
  type MessageCode,
  type RotatableCredential,
} from '@drover/protocol'
import { formatList, formatNameList, formatUtcMinute, pluralize } from '@drover/protocol/summary'
import { formatFirst } from '../planner/cluster-state/names.ts'
import { ROTATION_KINDS } from '../planner/rotation/index.ts'
import { createPartCheck } from './compare-effects.ts'

/** Without `nameOf`, hosts are only counted, so that clusters with the same change get the same text. */
export type Naming = { readonly cluster: string; readonly nameOf?: (id: HostId) => string }

/** Returns one phrase for each group of similar effects, in their order. */
export const describeEffects = (effects: readonly Effect[], naming: Naming): readonly Message[] => {
  const isPart = createPartCheck(effects)
  const shown = effects.filter((effect) => !isPart(effect))
  const isNew = shown.some(({ kind }) => kind === 'create-cluster')
  const joins = shown.filter(({ kind }) => kind === 'join')
  return groupSimilarEffects(shown).flatMap((group) => {
    const [{ kind }] = group
    if (kind === 'create-cluster')
      return createMessage('outline.create', { cluster: naming.cluster, hosts: describeJoins(joins, {}) })
    if (kind !== 'join') return describeGroup(group, naming)
    return isNew ? [] : createMessage('outline.add', { hosts: describeJoins(joins, naming) })
  })
}

/** The same as one text, such as "removes two and restarts k3s on one". */
export const formatEffects = (effects: readonly Effect[], naming: Naming): string =>
  formatList(describeEffects(effects, naming).map(formatMessage))

type Group = readonly [Effect, ...Effect[]]

/** The phrases of these kinds name where their effects come from or go to, so those must be the same. */
const GROUPED_BY_DESTINATION: readonly EffectKind[] = [
  'k3s-version',
  'role',
  'move-volume',
  'open-port',
  'close-port',
]

/** Hosts share a phrase only if they get the same things, or it would claim too much for some of them. */
const groupSimilarEffects = (effects: readonly Effect[]): readonly Group[] => {
  const similarityOf = ({ kind, from, to }: Effect): string =>
    GROUPED_BY_DESTINATION.includes(kind) ? JSON.stringify([kind, from, to]) : kind
  return [...Map.groupBy(effects, similarityOf).values()].flatMap((similar) => {
    const byHost = Map.groupBy(similar, ({ host }) => host).values()
    const byNames = Map.groupBy(byHost, (own) => own.map(({ name }) => name).join('\n')).values()
    return [...byNames].map((hosts) => hosts.flat() as unknown as Group)
  })
}

/** Such as "2 servers (two, three) and 1 agent (four)". */
const describeJoins = (joins: readonly Effect[], { nameOf }: Pick<Naming, 'nameOf'>): string =>
  formatList(
    ['server', 'agent'].flatMap((role) => {
      const hosts = joins.flatMap(({ host, to }) => (to === role && host !== undefined ? [host] : []))
      if (hosts.length === 0) return []
      const count = pluralize(hosts.length, role)
      return nameOf === undefined ? count : `${count} (${formatNameList(hosts.map(nameOf))})`
    }),
  )

/** A plan's JSON has all names. */
const MAX_NAMES = 50

const describeGroup = (group: Group, { cluster, nameOf }: Naming): Message => {
  const [{ kind, name = '', from = '', to = '' }] = group
  const ids = [...new Set(group.flatMap(({ host }) => host ?? []))]
  const hosts = nameOf === undefined ? pluralize(ids.length, 'host') : formatNameList(ids.map(nameOf))
  const allNames = [...new Set(group.flatMap((effect) => effect.name ?? []))]
  const names = formatFirst(allNames, MAX_NAMES)
  const taken = describeTimes(group)
  const snapshot = `${name}${taken}`
  const onHosts = (code: MessageCode): Message => createMessage(code, { hosts })
  const named = (code: MessageCode): Message => createMessage(code, { names })

  switch (kind) {
    case 'unknown-loss':
      return named('outline.unknown-loss')
    case 'delete-cluster':
      return name === ''
        ? createMessage('outline.delete', { cluster })
        : createMessage('outline.delete-without', { cluster, hosts: name })
    case 'restore-snapshot':
      return createMessage('outline.restore', { cluster, snapshot })
    case 'leave':
      return onHosts('outline.remove')
    case 'wipe':
      return onHosts('outline.wipe')
    case 'evacuate-and-wipe':
      return onHosts('outline.evacuate-and-wipe')
    case 'delete-volume':
      return named('outline.delete-volumes')
    case 'lose-volume':
      return named('outline.lose-volumes')
    case 'replace-volume':
      return createMessage('outline.replace-volumes', { names, taken })
    case 'remove-addon':
      return named('outline.remove-addons')
    case 'delete-snapshot':
      return createMessage('outline.delete-snapshot', { snapshot })
    case 'delete-backup':
      return createMessage('outline.delete-backup', {
        places: formatList(group.map((one) => one.from ?? '')),
      })
    case 'expire-backups':
      return named('outline.expire-backups')

    case 'release-cluster':
      return createMessage('outline.release', { cluster })
    case 'k3s-version': {
      const code = compareK3sVersions(from, to) < 0 ? 'outline.upgrade' : 'outline.downgrade'
      return createMessage(code, { from, to, hosts })
    }
    case 'role':
      return to === 'server'
        ? createMessage('outline.promote', { hosts, servers: ids.length === 1 ? 'a server' : 'servers' })
        : createMessage('outline.demote', { hosts, agents: ids.length === 1 ? 'an agent' : 'agents' })
    case 'to-etcd':
      return createMessage('outline.to-etcd')
    case 'move-cluster':
      return createMessage('outline.move', { cluster })
    case 'rotate': {
      const credentials = (allNames as RotatableCredential[]).map((one) => ROTATION_KINDS[one].name)
      return createMessage('outline.rotate', {
        what: formatList(credentials.map((code) => formatMessage(createMessage(code)))),
      })
    }
    case 'power-off':
      return onHosts('outline.shutdown')
    case 'os-update':
      return onHosts(name === 'all' ? 'outline.os-update.all' : 'outline.os-update.security')
    case 'reboot':
      return onHosts('outline.reboot')
    case 'move-volume':
      return createMessage('outline.move-volume', { names, from, to })
    case 'rejoin':
      return onHosts('outline.rejoin')
    case 'drain':
      return onHosts('outline.drain')
    case 'restart':
      return onHosts('outline.restart')
    case 'stop-application':
      return named('outline.stop-applications')
    case 'repeat-task':
      return named('outline.repeat-tasks')
    case 'firewall-off':
      return onHosts('outline.firewall-off')

    case 'create-cluster':
    case 'join':
      return onHosts('outline.add')
    case 'adopt':
      return onHosts('outline.adopt')
    case 'address':
      return onHosts('outline.address')
    case 'restore-namespace':
      return createMessage('outline.restore-namespace', { namespace: name, snapshot: `${from}${taken}` })
    case 'restore-outside':
      return named('outline.restore-outside')
    case 'reuse-volume':
      return named('outline.reuse-volumes')
    case 'restore-volume':
      return createMessage('outline.restore-volumes', {
        claims: taken === '' ? names : `${names} as${taken}`,
      })
    case 'rebind-volume':
      return named('outline.rebind-volumes')
    case 'revision':
      return createMessage('outline.revision', { names, to })
    case 'start':
      return onHosts('outline.start')
    case 'firewall-on':
      return onHosts('outline.firewall-on')
    case 'open-port':
      return createMessage('outline.open-ports', { names, to, hosts })
    case 'close-port':
      return createMessage('outline.close-ports', { names, to, hosts })
    case 'install-addon':
      return named('outline.install-addons')
    case 'update-addon':
      return named('outline.update-addons')
    case 'hand-over-addon':
      return named('outline.hand-over-addons')
    case 'secret':
      return named('outline.secrets')
    case 'cordon':
      return onHosts('outline.cordon')
    case 'uncordon':
      return onHosts('outline.uncordon')
    case 'settings':
      return onHosts('outline.settings')
    case 'configure':
      return createMessage('outline.configure', { names, hosts })
    case 'spec':
      return createMessage('outline.spec', { fields: names })
  }
}

/** Such as " of 2026-06-04 12:00 UTC", or a range for several backups. Empty if no time is known. */
const describeTimes = (group: Group): string => {
  const times = group.flatMap(({ at }) => at ?? [])
  if (times.length === 0) return ''
  const range = new Set([Math.min(...times), Math.max(...times)].map(formatUtcMinute))
  return ` of ${[...range].join(' to ')} UTC`
}
