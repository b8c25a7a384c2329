// Besides the template itself, a box's labels and secrets decide what it gets.
import type { Plan, ResolvedConfig } from '@drover/protocol'
import { secretUsesOf } from '@drover/protocol/spec'
import { labelKeysIn, labelsFromValues, type Template } from '@drover/protocol/templates'
import { adminOnlyFieldsOf } from '../planner/admin-only.ts'

/** The names of the labels, and of the cluster's own secrets, whose last change wasn't an admin's. */
type OperatorInputs = { readonly labels: readonly string[]; readonly secrets: readonly string[] }

const isOwnSecret = ({ secrets, template }: ResolvedConfig, name: string): boolean =>
  secrets?.[name] !== template?.secrets[name]

/** Names those of an operator's inputs that go into settings which only an admin may change. */
export const findAdminOnlyInputs = (
  template: Template,
  plan: Plan,
  inputs: OperatorInputs,
): readonly string[] => {
  const { spec, resolved, adminOnly } = plan
  if (adminOnly === undefined) return []
  const guarded = labelKeysIn(template, adminOnlyFieldsOf(spec))
  const inHostFiles = new Set(secretUsesOf(spec).flatMap(({ name, isHostFile }) => (isHostFile ? name : [])))
  return [
    ...inputs.labels.filter((key) => guarded.includes(key)).map((key) => `its label ${key}`),
    ...inputs.secrets
      .filter((name) => inHostFiles.has(name) && isOwnSecret(resolved, name))
      .map((name) => `its own secret ${name}`),
  ]
}

const labelsOf = (resolved: ResolvedConfig | undefined): ReadonlyMap<string, string> =>
  new Map(Object.entries(labelsFromValues(resolved?.template?.values ?? {})))

const describeLabelChanges = (
  before: ResolvedConfig | undefined,
  after: ResolvedConfig,
): readonly string[] => {
  const old = labelsOf(before)
  const next = labelsOf(after)
  return [...new Set([...old.keys(), ...next.keys()])]
    .filter((key) => old.get(key) !== next.get(key))
    .map((key) => {
      const was = old.has(key) ? ` (was ${String(old.get(key))})` : ''
      return next.has(key) ? `label ${key}=${String(next.get(key))}${was}` : `no label ${key}${was}`
    })
}

const describeSecretChanges = (
  before: ResolvedConfig | undefined,
  after: ResolvedConfig,
): readonly string[] =>
  Object.entries(after.secrets ?? {})
    .filter(([name, revision]) => before?.secrets?.[name] !== revision)
    .map(
      ([name, revision]) =>
        `${isOwnSecret(after, name) ? 'its own' : 'the shared'} secret ${name}, revision ${String(revision)}`,
    )

/**
 * Names the inputs that differ from a box's last approval. A new box's are listed if it has admin-only
 * settings.
 */
export const describeChangedInputs = (
  before: ResolvedConfig | undefined,
  { resolved, adminOnly }: Plan,
): readonly string[] => {
  if (resolved.template === undefined || (before === undefined && adminOnly === undefined)) return []
  const from = before?.template?.name ?? resolved.template.name
  return [
    ...(from === resolved.template.name ? [] : [`moves here from template ${from}`]),
    ...describeLabelChanges(before, resolved),
    ...describeSecretChanges(before, resolved),
  ]
}
