import {
  canonicalJson,
  type ClusterSpec,
  createMessage,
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

/** Names what a spec adds or changes that only an admin may approve: options, files, registries and packages. */
export const adminOnlyChangesOf = (
  spec: ClusterSpec,
  approved: ClusterSpec | undefined,
): readonly string[] => {
  const hosts = Object.keys({ ...approved?.nodes, ...spec.nodes }).filter(
    (host) => (spec.nodes?.[host]?.options ?? approved?.nodes?.[host]?.options) !== undefined,
  )
  const targets = ROLES.flatMap((role) => [undefined, ...hosts].map((host): Target => [role, host]))
  const textOf = (value: unknown): string => canonicalJson((value ?? null) as Json)
  const registriesFilesOf = (of: ClusterSpec | undefined): string =>
    of?.registries === undefined
      ? ''
      : targets.map((target) => registriesPathOf(k3sOptionsFor(of, ...target))).join('\n')
  const movesRegistries = registriesFilesOf(spec) !== registriesFilesOf(approved)
  return [
    ...new Set(targets.flatMap((target) => changedFor(spec, approved, target))),
    ...(['files', 'registries'] as const).filter(
      (field) =>
        textOf(spec[field]) !== textOf(approved?.[field]) || (field === 'registries' && movesRegistries),
    ),
    ...(spec.packages?.some((name) => approved?.packages?.includes(name) !== true) === true
      ? ['packages']
      : []),
  ]
}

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
  (spec?.volumeBackups === false ? [] : (spec?.volumeBackups?.claims ?? []))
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
  approvedFoldersOf(spec).some((folder) => !approvedFoldersOf(approved ?? {}).includes(folder))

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
    ...adminOnlyChangesOf(plan.spec, approved?.spec),
    ...(addsPodCommand(plan.spec, approved?.spec) ? ['the commands in volumeBackups'] : []),
    ...(addsVolumeFolder(plan.spec, approved?.spec) ? ['volumeBackups.folders'] : []),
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
