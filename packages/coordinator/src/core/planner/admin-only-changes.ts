import { canonicalJson, type ClusterSpec, createMessage, type Json, type Plan } from '@drover/protocol'
import { isHarmlessSetting, settingNameOf, settingsIn } from '@drover/protocol/options'
import { k3sOptionsFor } from '@drover/protocol/spec'
import { finding } from './finding.ts'

const ROLES = ['server', 'agent'] as const

type Target = readonly [role: (typeof ROLES)[number], host: string | undefined]

const settingsByName = (spec: ClusterSpec | undefined, [role, host]: Target) =>
  Map.groupBy(spec === undefined ? [] : settingsIn(k3sOptionsFor(spec, role, host)), settingNameOf)

/**
 * Compares what a host would get, so that moving a setting to other hosts counts, and so does removing the
 * override that kept it from one. The last of several arguments with one flag wins, so their order counts.
 */
const changedFor = (
  spec: ClusterSpec,
  approved: ClusterSpec | undefined,
  target: Target,
): readonly string[] => {
  const before = settingsByName(approved, target)
  return [...settingsByName(spec, target)].flatMap(([name, settings]) => {
    const old = (before.get(name) ?? []).map(({ value }) => value)
    const risky = settings.filter((setting) => !isHarmlessSetting(setting))
    const isSame =
      risky[0]?.flag === null
        ? risky.every(({ value }) => old.includes(value))
        : risky.length === 0 || settings.map(({ value }) => value).join('\n') === old.join('\n')
    return isSame ? [] : [name]
  })
}

/** Names what a spec adds or changes that only an admin may approve: options, files and registries. */
const adminOnlyChangesOf = (spec: ClusterSpec, approved: ClusterSpec | undefined): readonly string[] => {
  const hosts = Object.keys({ ...approved?.nodes, ...spec.nodes }).filter(
    (host) => (spec.nodes?.[host]?.options ?? approved?.nodes?.[host]?.options) !== undefined,
  )
  const targets = ROLES.flatMap((role) => [undefined, ...hosts].map((host): Target => [role, host]))
  const textOf = (value: unknown): string => canonicalJson((value ?? null) as Json)
  return [
    ...new Set(targets.flatMap((target) => changedFor(spec, approved, target))),
    ...(['files', 'registries'] as const).filter(
      (field) => textOf(spec[field]) !== textOf(approved?.[field]),
    ),
  ]
}

const MAX_NAMES = 8

/** Records in a plan which of its changes to the approved spec need an admin, and says so in a finding. */
export const withAdminOnlyChanges = (plan: Plan, approved: ClusterSpec | undefined): Plan => {
  const names = adminOnlyChangesOf(plan.spec, approved)
  if (names.length === 0) return plan
  const more = names.length > MAX_NAMES ? ` and ${String(names.length - MAX_NAMES)} more` : ''
  const adminOnly = `${names.slice(0, MAX_NAMES).join(', ')}${more}`
  const note = finding('note', createMessage('finding.option.needs-admin', { changes: adminOnly }))
  return { ...plan, adminOnly, findings: [...plan.findings, note] }
}
