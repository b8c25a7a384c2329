import {
  API_PORT,
  createMessage,
  type ExistingK3s,
  type Finding,
  type HostId,
  type K3sConfig,
  type Message,
  type PlannerInput,
} from '@drover/protocol'
import { CRITICAL_OPTIONS, criticalValueOf } from '@drover/protocol/options'
import { defaultCidrFlags } from '../../adoption/effective-settings.ts'
import { existingK3sOn, isAdopted, membersToAdopt } from '../cluster-state/adoption-state.ts'
import { hasDroverFirewall } from '../cluster-state/host-state.ts'
import { type Member, membersOf, remainingMembersOf } from '../cluster-state/members.ts'
import { formatHostNames, nodeNameOf } from '../cluster-state/names.ts'
import { checkKeptSettings } from './check-kept-settings.ts'
import { checkAdoptionChanges } from './check-setting-changes.ts'
import { finding } from '../finding.ts'
import { reportedFilesOf } from '../../adoption/file-fields.ts'
import { hostFiles } from '../desired-state/spec-files.ts'
import { undeliveredFilesOf } from '../host-setup/check-files.ts'
import { fileParamsOf } from '../desired-state/adopted-files.ts'

/**
 * Returns the files that k3s reads and the spec lacks. Files that the spec's settings refer to are reported
 * elsewhere.
 */
const pathsOutsideSpec = (input: PlannerInput, member: Member): readonly string[] => {
  const known = [...hostFiles(input, member.id), ...undeliveredFilesOf(input, member)].map(({ path }) => path)
  const existing = existingK3sOn(member)
  return (existing === undefined ? [] : reportedFilesOf(existing)).flatMap(({ path }) =>
    known.includes(path) ? [] : [path],
  )
}

const reportedSecretsOf = (input: PlannerInput, member: Member): readonly string[] => {
  const existing = existingK3sOn(member)
  return existing === undefined ? [] : Object.keys(fileParamsOf(input, member, existing).reports ?? {})
}

/** Reports the files that an adoption leaves outside the spec, and the secrets that it collects. */
const checkAdoptedFiles = (input: PlannerInput): readonly Finding[] => {
  const members = membersToAdopt(input)
  const outside = members.flatMap((member) =>
    pathsOutsideSpec(input, member).map((path) => ({ path, member })),
  )
  const names = [...new Set(members.flatMap((member) => reportedSecretsOf(input, member)))]
    .toSorted()
    .join(', ')
  return [
    ...[...Map.groupBy(outside, ({ path }) => path)].map(([path, all]) =>
      finding(
        'asks',
        createMessage('finding.adopt.file-missing', {
          path,
          hosts: formatHostNames(all.map(({ member }) => member)),
        }),
      ),
    ),
    ...(names === '' ? [] : [finding('note', createMessage('finding.adopt.secrets', { names }))]),
  ]
}

type RunningHost = { readonly id: HostId; readonly name: string; readonly existing: ExistingK3s }

/** Flags that change k3s's ports or components in ways that Drover can't manage. */
const UNSUPPORTED_FLAGS: readonly string[] = [
  'cluster-reset',
  'disable-agent',
  'disable-apiserver',
  'disable-etcd',
  'https-listen-port',
  'rootless',
  'supervisor-port',
  'vpn-auth',
  'vpn-auth-file',
]
/** These unsupported flags are accepted when they are set to their default value. */
const ALLOWED_DEFAULTS: Readonly<Record<string, string>> = {
  'https-listen-port': String(API_PORT),
  'supervisor-port': String(API_PORT),
}

/** Flags that must be the same on all servers, or k3s refuses to let another server join. */
const differingCriticalFlags = (found: readonly RunningHost[]): readonly string[] => {
  const configs = found.flatMap(({ existing: { role, ip, flags } }) =>
    role === 'server' ? [{ ...defaultCidrFlags(ip), ...flags } as K3sConfig] : [],
  )
  return CRITICAL_OPTIONS.filter(
    (flag) => new Set(configs.map((config) => criticalValueOf(config, flag))).size > 1,
  )
}

const unsupportedFlagsIn = ({ flags }: ExistingK3s): readonly string[] =>
  UNSUPPORTED_FLAGS.filter(
    (flag) => flags[flag] !== undefined && ![ALLOWED_DEFAULTS[flag], 'false'].includes(flags[flag][0]),
  )

/** Returns the reasons why a host's k3s can't be adopted as it is. */
const adoptionBlockers = (input: PlannerInput, member: Member, existing: ExistingK3s): readonly Message[] => {
  const { name: host, role } = member
  const want = input.spec.k3s.version
  const unsupported = unsupportedFlagsIn(existing)
  const message: readonly (Message | null)[] = [
    existing.role === role ? null : createMessage('finding.adopt.role', { host, role: existing.role }),
    existing.node === nodeNameOf(input, member.id)
      ? null
      : createMessage('finding.adopt.node', { host, node: existing.node }),
    existing.datastore === 'external' ? createMessage('finding.adopt.datastore', { host }) : null,
    existing.version === want
      ? null
      : createMessage('finding.adopt.version', { host, have: existing.version, want }),
    unsupported.length === 0
      ? null
      : createMessage('finding.adopt.unfit', { host, options: unsupported.join(', ') }),
    ...existing.managers.map((what) => createMessage('finding.adopt.manager', { host, what })),
  ]
  return message.filter((one) => one !== null)
}

const checkAdoptedHost = (input: PlannerInput, member: Member): readonly Finding[] => {
  const existing = existingK3sOn(member)
  const { id, name: host } = member
  if (existing === undefined) return [finding('fatal', createMessage('finding.adopt.none', { host }), [id])]
  const { exposed = [] } = existing
  const files = exposed.join(', ')
  return [
    ...adoptionBlockers(input, member, existing).map((message) => finding('fatal', message, [id])),
    ...(existing.role === member.role ? checkAdoptionChanges(input, member, existing) : []),
    ...(exposed.length === 0
      ? []
      : [
          finding(
            'note',
            createMessage('finding.adopt.exposed', { host, files, cluster: input.spec.cluster }),
            [id],
          ),
        ]),
  ]
}

/**
 * Reports each server in the spec that has no running k3s to adopt, because it would create a second cluster
 * next to the adopted one.
 */
const checkBareServers = (input: PlannerInput): readonly Finding[] =>
  membersOf(input, 'server')
    .filter(({ id, own }) => !isAdopted(input, id) && own.claim === null)
    .map(({ id, name: host }) => finding('fatal', createMessage('finding.adopt.none', { host }), [id]))

/** A cluster that Drover managed earlier still has its firewall, which a spec without one would remove. */
const checkInheritedFirewall = (input: PlannerInput): readonly Finding[] => {
  const guarded = membersToAdopt(input).filter(hasDroverFirewall)
  return guarded.length === 0 || input.resolved.firewall !== undefined
    ? []
    : [finding('fatal', createMessage('finding.firewall-inherited', { hosts: formatHostNames(guarded) }))]
}

/**
 * Reports hosts from different clusters, Nodes missing from the spec, and servers with mismatched critical
 * flags.
 */
const checkClusterConsistency = (input: PlannerInput, found: readonly RunningHost[]): readonly Finding[] => {
  const [first] = found
  if (first === undefined) return []
  const otherCluster = found.filter(({ existing }) => existing.ca !== first.existing.ca)
  const known = new Set(remainingMembersOf(input).map(({ id }) => nodeNameOf(input, id)))
  const nodes = new Set(found.flatMap(({ existing }) => existing.nodes ?? []))
  const mismatched = differingCriticalFlags(found)
  const left = [...nodes].filter((node) => !known.has(node)).toSorted()
  return [
    ...otherCluster.map(({ id, name }) =>
      finding('fatal', createMessage('finding.adopt.other-ca', { host: name, other: first.name }), [id]),
    ),
    ...(left.length === 0
      ? []
      : [finding('fatal', createMessage('finding.adopt.left-out', { nodes: left.join(', ') }))]),
    ...(mismatched.length === 0
      ? []
      : [finding('fatal', createMessage('finding.adopt.unlike', { options: mismatched.join(', ') }))]),
  ]
}

/** Reports what prevents adopting the k3s on these hosts, and which settings are kept outside the spec. */
export const checkAdoption = (input: PlannerInput): readonly Finding[] => {
  const all = membersToAdopt(input)
  if (all.length === 0) return checkKeptSettings(input)
  const found = all.flatMap((member) => {
    const existing = existingK3sOn(member)
    return existing === undefined ? [] : [{ id: member.id, name: member.name, existing }]
  })
  return [
    ...all.flatMap((member) => checkAdoptedHost(input, member)),
    ...checkAdoptedFiles(input),
    ...checkBareServers(input),
    ...checkInheritedFirewall(input),
    ...checkClusterConsistency(input, found),
  ]
}
