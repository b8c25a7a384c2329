import {
  canonicalJson,
  type ClusterSpec,
  createMessage,
  isSameJson,
  type Json,
  type Plan,
  type Request,
  type RequestKind,
} from '@drover/protocol'
import { registriesPathOf } from '@drover/protocol/files'
import { isHarmlessSetting, itemsOf, settingNameOf, settingsIn } from '@drover/protocol/options'
import { k3sOptionsFor, secretUsesOf } from '@drover/protocol/spec'
import { approvedFoldersOf } from '../volumes/policy.ts'
import { finding } from './finding.ts'
import { formatFirst } from './cluster-state/names.ts'
import type { ApprovedConfig } from './desired-state/addon-file.ts'

const ROLES = ['server', 'agent'] as const
const OPTION_FIELDS = ['options', 'serverOptions', 'agentOptions', 'nodes'] as const

type Target = readonly [role: (typeof ROLES)[number], host: string | undefined]

/** `form` separates `flag+=` and `flag-=`, which add to k3s's own value, from `flag=`, which replaces it. */
const settingsByName = (spec: ClusterSpec | undefined, [role, host]: Target) => {
  const settings = Object.entries(spec === undefined ? {} : k3sOptionsFor(spec, role, host)).flatMap(
    ([option, value]) =>
      itemsOf(value).flatMap((item) =>
        settingsIn({ [option]: item }).map((setting) => ({
          ...setting,
          form: `${/^[^=]*([+-])=/.exec(item)?.[1] ?? ''}=${setting.value}`,
        })),
      ),
  )
  return Map.groupBy(settings, settingNameOf)
}

/**
 * Compares the settings that a host would get. Moving a setting to other hosts therefore counts as a change,
 * and so does removing an override that exempted a host. The order of arguments counts too, because the last
 * argument for a flag wins.
 */
const changedFor = (
  spec: ClusterSpec,
  approved: ClusterSpec | undefined,
  target: Target,
): readonly string[] => {
  const before = settingsByName(approved, target)
  return [...settingsByName(spec, target)].flatMap(([name, settings]) => {
    const old = (before.get(name) ?? []).map(({ form }) => form)
    const risky = settings.filter((setting) => !isHarmlessSetting(setting))
    const isSame =
      risky[0]?.flag === null
        ? risky.every(({ form }) => old.includes(form))
        : risky.length === 0 || settings.map(({ form }) => form).join('\n') === old.join('\n')
    return isSame ? [] : [name]
  })
}

const targetsOf = (spec: ClusterSpec, approved: ClusterSpec | undefined): readonly Target[] => {
  const hosts = Object.keys({ ...approved?.nodes, ...spec.nodes }).filter(
    (host) => (spec.nodes?.[host]?.options ?? approved?.nodes?.[host]?.options) !== undefined,
  )
  return ROLES.flatMap((role) => [undefined, ...hosts].map((host): Target => [role, host]))
}

const changedOptionsOf = (spec: ClusterSpec, approved: ClusterSpec | undefined): readonly string[] => [
  ...new Set(targetsOf(spec, approved).flatMap((target) => changedFor(spec, approved, target))),
]

const changesRegistries = (spec: ClusterSpec, approved: ClusterSpec | undefined): boolean => {
  const filesOf = (of: ClusterSpec | undefined): string =>
    of?.registries === undefined
      ? ''
      : targetsOf(spec, approved)
          .map((target) => registriesPathOf(k3sOptionsFor(of, ...target)))
          .join('\n')
  return !isSameJson(spec.registries, approved?.registries) || filesOf(spec) !== filesOf(approved)
}

const addsPackage = (spec: ClusterSpec, approved: ClusterSpec | undefined): boolean =>
  spec.packages?.some((name) => approved?.packages?.includes(name) !== true) === true

/** A secret's new value changes the files that hold it. */
const rotatedSecretsOf = (
  { spec, resolved }: Plan,
  approved: ApprovedConfig | undefined,
): readonly string[] => {
  const before = new Map(Object.entries(approved?.resolved.secrets ?? {}))
  const names = secretUsesOf(spec)
    .filter(
      ({ name, isHostFile }) =>
        isHostFile && before.has(name) && before.get(name) !== resolved.secrets?.[name],
    )
    .map(({ name }) => `the secret ${name}`)
  return [...new Set(names)]
}

const dumpRulesOf = (spec: ClusterSpec | undefined): readonly string[] =>
  (spec?.volumeBackups === false ? [] : (spec?.volumeBackups.claims ?? []))
    .filter(({ mode }) => mode === 'dump')
    .map((rule) => canonicalJson(rule as Json))

/** True if the spec adds a dump rule. The rule's command can run in any pod that has a PersistentVolumeClaim. */
const addsPodCommand = (spec: ClusterSpec, approved: ClusterSpec | undefined): boolean =>
  dumpRulesOf(spec).some((rule) => !dumpRulesOf(approved).includes(rule))

/**
 * True if the spec approves a new folder for volume backups. Volumes in that folder are read as root, and
 * whoever can create a PersistentVolume chooses their paths.
 */
const addsVolumeFolder = (spec: ClusterSpec, approved: ClusterSpec | undefined): boolean =>
  approvedFoldersOf(spec).some(
    (folder) => approved === undefined || !approvedFoldersOf(approved).includes(folder),
  )

type AdminOnlyRule = {
  readonly field: keyof ClusterSpec
  /** Names the change in a plan. */
  readonly name: string
  readonly applies: (spec: ClusterSpec, approved: ClusterSpec | undefined) => boolean
}

/** The changes to a spec that only an admin may approve, apart from those to risky k3s options. */
const RULES: readonly AdminOnlyRule[] = [
  {
    field: 'files',
    name: 'files',
    applies: (spec, approved) => !isSameJson(spec.files, approved?.files),
  },
  { field: 'registries', name: 'registries', applies: changesRegistries },
  { field: 'packages', name: 'packages', applies: addsPackage },
  { field: 'volumeBackups', name: 'the commands in volumeBackups', applies: addsPodCommand },
  { field: 'volumeBackups', name: 'volumeBackups.folders', applies: addsVolumeFolder },
]

/**
 * Returns the fields in which a value can need an admin. Those with options count if the spec has a risky
 * one.
 */
export const adminOnlyFieldsOf = (spec: ClusterSpec): readonly (keyof ClusterSpec)[] => [
  ...RULES.map(({ field }) => field),
  ...(changedOptionsOf(spec, undefined).length > 0 ? OPTION_FIELDS : []),
]

/** The name of this change in a plan's `adminOnly`. */
export const IMPORTED_BINARY = 'the imported k3s binary'

const MAX_NAMES = 8

/**
 * Records in a plan which of its changes to the approved spec need an admin, and says so in a finding.
 * `others` names such changes that the specs alone don't show.
 */
export const withAdminOnlyChanges = (
  plan: Plan,
  approved: ApprovedConfig | undefined,
  others: readonly string[] = [],
): Plan => {
  const names = [
    ...changedOptionsOf(plan.spec, approved?.spec),
    ...RULES.filter(({ applies }) => applies(plan.spec, approved?.spec)).map(({ name }) => name),
    ...rotatedSecretsOf(plan, approved),
    ...others,
  ]
  if (names.length === 0) return plan
  const adminOnly = formatFirst(names, MAX_NAMES)
  const note = finding('note', createMessage('finding.option.needs-admin', { changes: adminOnly }))
  return { ...plan, adminOnly, findings: [...plan.findings, note] }
}

/**
 * The request kinds that only an admin may approve, each with its wording for the error. Null means that an
 * operator may approve it.
 */
const ADMIN_ONLY: Readonly<Record<RequestKind, string | null>> = {
  'delete-cluster': 'delete a cluster',
  'delete-snapshot': 'delete a snapshot',
  'os-update': null,
  restore: 'restore a snapshot',
  'restore-volumes': 'restore a volume',
  // An operator's approval leaves out its volumes.
  recover: null,
  rotate: null,
  snapshot: null,
  reboot: null,
  shutdown: null,
  drain: null,
  uncordon: null,
  kubeconfig: null,
}

/**
 * Returns what a plan does that only an admin may approve, or null if an operator may approve it. A request
 * of the plan that is missing from `requests` could be of any kind, so it needs an admin.
 */
export const adminOnlyActionOf = (
  plan: Pick<Plan, 'requests' | 'adminOnly'>,
  requests: readonly Pick<Request, 'kind'>[],
): string | null =>
  requests.map(({ kind }) => ADMIN_ONLY[kind]).find((action) => action !== null) ??
  (plan.adminOnly === undefined ? null : `approve a change of ${plan.adminOnly}`) ??
  (requests.length < plan.requests.length ? 'execute this plan' : null)
