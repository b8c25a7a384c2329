// What steps do to the hosts as they are now. A plan passes all its steps, and a round those that it would send.
import {
  type Action,
  type ActionOfKind,
  type Effect,
  EMPTY_MANIFEST,
  type FirewallRules,
  type HostId,
  isK3sRunning,
  nodeIpFromConfig,
  type PlannerInput,
  rulesDigest,
  type StepKind,
  textDigest,
} from '@drover/protocol'
import { desiredManifests } from '../planner/addons/index.ts'
import { membersOf } from '../planner/cluster-state/members.ts'
import { retiringHostsOf } from '../planner/cluster-state/retiring-hosts.ts'
import { nextRoleOf } from '../planner/cluster-state/role-changes.ts'
import type { ApprovedConfig } from '../planner/desired-state/addon-file.ts'
import { desiredFirewall } from '../planner/firewall/ruleset.ts'
import { runningVersionOf } from '../planner/upgrade/check-upgrade.ts'
import { claimNameOf } from '@drover/protocol/volumes'

type Observed = {
  readonly input: PlannerInput
  readonly earlier: readonly ApprovedConfig[]
  /** The k3s versions that the earlier steps have installed, and have started, by host. */
  readonly installed: ReadonlyMap<HostId, string>
  readonly started: ReadonlyMap<HostId, string | undefined>
}

export const effectsOfSteps = (
  actions: readonly Action[],
  input: PlannerInput,
  earlier: readonly ApprovedConfig[] = [],
): readonly Effect[] => {
  const installed = new Map<HostId, string>()
  const started = new Map<HostId, string | undefined>()
  return actions.flatMap((action) => {
    const { kind, host, params } = action
    const effects = effectsOfStep(action, { input, earlier, installed, started })
    if (kind === 'binary.install') installed.set(host, params.version)
    if (kind === 'k3s.start')
      started.set(host, installed.get(host) ?? input.view.hosts[host]?.own.binary?.version)
    return effects
  })
}

/** The steps that only set up one part of a host, with what people call that part. */
const CONFIGURED_PARTS: Readonly<Partial<Record<StepKind, string>>> = {
  'folders.link': 'data folders',
  'sysctl.set': 'kernel values',
  'route.keep': 'default route',
  'vip.set': 'virtual IP',
  'packages.install': 'OS packages',
  'packages.add': 'OS packages',
  'schedule.set': 'snapshot schedule',
  'firewall.replace': "distribution's firewall",
}

const effectsOfStep = (action: Action, observed: Observed): readonly Effect[] => {
  const { input } = observed
  const { kind, host, params } = action
  if (kind === 'k3s.start') return effectsOfStart(action, observed)
  if (kind === 'k3s.config') return effectsOfSettings(action, input)
  if (kind === 'k3s.merge-settings') return [{ kind: 'settings', host }]
  if (kind === 'k3s.adopt') return [{ kind: 'adopt', host }]
  if (kind === 'k3s.to-etcd') return [{ kind: 'to-etcd' }, { kind: 'restart', host }]
  if (kind === 'k3s.restore') return params.fromLog === true ? [{ kind: 'move-cluster' }] : []
  if (kind === 'k3s.uninstall') return effectsOfUninstall(action, input)
  if (kind === 'node.delete' || kind === 'etcd.remove') return [departureOf(input, params.member)]
  if (kind === 'etcd.leave' || kind === 'etcd.discard' || kind === 'k3s.set-aside')
    return [{ kind: 'rejoin', host }]
  if (kind === 'etcd.stop' || kind === 'k3s.stop-pods') return [{ kind: 'restart', host }]

  if (kind === 'host.reboot') return [{ kind: params.powerOff === true ? 'power-off' : 'reboot', host }]
  if (kind === 'packages.upgrade') return [{ kind: 'os-update', host, name: params.install }]
  if (kind === 'node.drain') return [{ kind: 'drain', host: params.member }]
  if (kind === 'node.cordon') return [{ kind: 'cordon', host: params.member }]
  if (kind === 'node.uncordon') return [{ kind: 'uncordon', host: params.member }]
  if (kind === 'node.label') return [{ kind: 'configure', host: params.member, name: 'labels and taints' }]

  if (kind === 'firewall.stage') return effectsOfFirewall(host, params.ruleset, observed)
  if (kind === 'firewall.commit') return effectsOfTrial(host, observed)
  if (kind === 'firewall.remove') return [{ kind: 'firewall-off', host }]
  if (kind === 'manifests.set') return effectsOfManifests(action, input)
  if (kind === 'volume.rebind')
    return params.bindings.map(({ claim }) => ({ kind: 'rebind-volume', name: claimNameOf(claim) }))

  // The other steps prepare or finish one of these, or belong to a request whose effects are listed with it.
  const name = CONFIGURED_PARTS[kind]
  return name === undefined ? [] : [{ kind: 'configure', host, name }]
}

/**
 * A start runs whichever binary is on the disk by then, even one that an earlier run has downloaded. A host
 * that moves before its upgrade therefore starts twice, perhaps with two new versions.
 */
const effectsOfStart = (
  { host, params }: ActionOfKind<'k3s.start'>,
  { input, installed, started }: Observed,
): readonly Effect[] => {
  const own = input.view.hosts[host]?.own
  const effects: Effect[] = []
  if (own?.k3s?.wasActive === true) {
    effects.push({ kind: isK3sRunning(own.k3s) ? 'restart' : 'start', host })
    if (own.k3s.role !== params.role) effects.push({ kind: 'role', host, to: params.role })
  } else effects.push({ kind: 'join', host, to: params.role })
  // A host that joins again has run a version too.
  const from = started.get(host) ?? (own && runningVersionOf({ own })) ?? own?.k3s?.runs
  const to = installed.get(host) ?? own?.binary?.version
  if (from !== undefined && to !== undefined && from !== to)
    effects.push({ kind: 'k3s-version', host, from, to })
  return effects
}

const effectsOfSettings = (
  { host, params }: ActionOfKind<'k3s.config'>,
  { view }: PlannerInput,
): readonly Effect[] => {
  const from = nodeIpFromConfig(view.hosts[host]?.own.config?.text ?? '')
  const [to = ''] = String(params.config['node-ip'] ?? '').split(',')
  return from === null || to === '' || from === to
    ? [{ kind: 'settings', host }]
    : [{ kind: 'address', host, from, to }]
}

const effectsOfUninstall = (
  { host, params }: ActionOfKind<'k3s.uninstall'>,
  input: PlannerInput,
): readonly Effect[] => {
  if (params.request !== undefined) return [{ kind: 'wipe', host }]
  const departure = departureOf(input, host)
  if (params.rejoins === true) return [departure]
  if (retiringHostsOf(input.resolved).includes(host)) return [departure, { kind: 'evacuate-and-wipe', host }]
  const folders = input.view.hosts[host]?.measured?.value.traits?.volumes?.names ?? []
  return [
    departure,
    { kind: 'wipe', host },
    ...folders.map((name): Effect => ({ kind: 'delete-volume', host, name })),
  ]
}

/** The same steps take a host out of the cluster for good, for another role, or only to join it again. */
const departureOf = ({ resolved }: PlannerInput, host: HostId): Effect => {
  const role = nextRoleOf(resolved, host)
  if (role !== undefined) return { kind: 'role', host, to: role }
  const stays = Object.hasOwn(resolved.roles, host) && resolved.leaving?.includes(host) !== true
  return { kind: stays ? 'rejoin' : 'leave', host }
}

/**
 * A host reports only a digest of its rules, which identifies the config that they came from. If it matches
 * none, every port counts as newly opened.
 */
const effectsOfFirewall = (
  host: HostId,
  ruleset: FirewallRules,
  { input, earlier }: Observed,
): readonly Effect[] => {
  const active = input.view.hosts[host]?.own.firewall.active ?? null
  if (active === null) return [{ kind: 'firewall-on', host }]
  const present =
    active.rules === rulesDigest(ruleset)
      ? ruleset
      : earlier.map((config) => desiredFirewall(config, host)).find((one) => one?.rules === active.rules)
          ?.ruleset
  const before = present === undefined ? [] : openingsOf(present)
  const after = openingsOf(ruleset)
  const notIn = (others: readonly Opening[]) => (one: Opening) =>
    !others.some(({ name, to }) => name === one.name && to === one.to)
  const ports = [
    ...after.filter(notIn(before)).map((opening): Effect => ({ kind: 'open-port', host, ...opening })),
    ...before.filter(notIn(after)).map((opening): Effect => ({ kind: 'close-port', host, ...opening })),
  ]
  return ports.length > 0 ? ports : [{ kind: 'configure', host, name: 'firewall rules' }]
}

/** A plan may keep rules that a run before it has put on trial. */
const effectsOfTrial = (host: HostId, observed: Observed): readonly Effect[] => {
  const { input, earlier } = observed
  const staged = input.view.hosts[host]?.own.firewall.staged?.rules
  if (staged === undefined) return []
  const found = [input, ...earlier]
    .map((one) => desiredFirewall(one, host))
    .find((one) => one?.rules === staged)
  return found ? effectsOfFirewall(host, found.ruleset, observed) : []
}

type Opening = { readonly name: string; readonly to: string }

const openingsOf = ({ admit, admins }: FirewallRules): readonly Opening[] =>
  admit.flatMap(({ from, proto, ports }) =>
    (from === 'admins' ? admins : [from === 'anyone' ? from : `the ${from}`]).flatMap((to) =>
      ports.map((port) => ({ name: `${proto.toUpperCase()} ${String(port)}`, to })),
    ),
  )

const EMPTY_DIGEST = textDigest(EMPTY_MANIFEST)

/** All servers share the objects, so a file that another server has already changes nothing. */
const effectsOfManifests = (
  { params: { files } }: ActionOfKind<'manifests.set'>,
  input: PlannerInput,
): readonly Effect[] =>
  files.flatMap(({ name: file, sha256 }): readonly Effect[] => {
    const present = membersOf(input, 'server').flatMap(({ own }) => own.manifests[file]?.sha256 ?? [])
    const name = desiredManifests(input).find((one) => one.name === file)?.addon ?? file
    if (present.includes(sha256 ?? EMPTY_DIGEST)) return []
    // k3s deletes the objects of a file that is emptied, and keeps those of one that is deleted.
    if (sha256 === null) return [{ kind: 'hand-over-addon', name }]
    if (sha256 === EMPTY_DIGEST) return [{ kind: 'remove-addon', name }]
    return [{ kind: present.length === 0 ? 'install-addon' : 'update-addon', name }]
  })
