import {
  type ClusterSpec,
  createMessage,
  DroverError,
  type Finding,
  formatNameList,
  isSameJson,
  type Message,
  type Plan,
  type ResolvedConfig,
} from '@drover/protocol'
import { namedSecretOf } from '@drover/protocol/secrets'
import { secretUsesOf } from '@drover/protocol/spec'
import type { Context } from '../../fleet/context.ts'
import { finding } from '../../core/planner/finding.ts'
import { stepDefinitionOf } from '../../core/planner/step-of.ts'
import { secretsToAdopt } from '../../hosts/orders/secrets/adopted-secrets.ts'
import { readAvailableSecrets, type StoredSecret } from '../../store/cluster-secrets.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { isDeletedOverride } from '../shared-secrets.ts'

type Deps = Pick<Context, 'db' | 'state'>

/** How many of an order's 46,500 bytes are left for its params and named secrets. */
const ORDER_ROOM = 43_500

/** A value is encoded twice in base64, and gets a context, padding and a key. */
const sealedLengthOf = ({ bytes }: StoredSecret): number => 1.8 * bytes + 800

const approvedRevisions = ({ state }: Deps, cluster: string): ReadonlyMap<string, number> =>
  new Map(Object.entries(state.clusters.get(cluster)?.resolved.secrets ?? {}))

/**
 * Fixes the revision of each secret that the spec uses. Only applying a spec takes up new values, so that a
 * restore or a replacement doesn't roll them out as a side effect.
 */
export const withSecretRevisions = async (
  context: Deps & Pick<Context, 'removals'>,
  { secrets: _earlier, ...resolved }: ResolvedConfig,
  { spec, takesNewValues }: { readonly spec: ClusterSpec; readonly takesNewValues: boolean },
): Promise<ResolvedConfig> => {
  const uses = secretUsesOf(spec)
  if (uses.length === 0) return resolved
  const stored = (await readAvailableSecrets(context.db, spec.cluster, resolved)).filter(
    (secret) => !isDeletedOverride(context, secret),
  )
  const approved = approvedRevisions(context, spec.cluster)
  const adopted = secretsToAdopt(context.state, resolved)
  const entries = uses.flatMap(({ name }) => {
    const newest = stored.find((one) => one.name === name)?.revision ?? (adopted.has(name) ? 1 : undefined)
    const revision = takesNewValues ? newest : (approved.get(name) ?? newest)
    return revision === undefined ? [] : [[name, revision] as const]
  })
  return entries.length === 0 ? resolved : { ...resolved, secrets: Object.fromEntries(entries) }
}

/**
 * Whether the plan's add-ons are the same as the approved add-ons. A Drover release without named secrets may
 * have approved them, in which case an apparent secret reference is plain text.
 */
const hasApprovedAddons = ({ state }: Deps, { cluster, spec }: Plan): boolean =>
  isSameJson(state.clusters.get(cluster)?.spec.addons ?? [], spec.addons ?? [])

const missingSecretMessage = (
  { cluster, resolved: { template } }: Plan,
  use: { name: string; users: string },
): Message =>
  template === undefined || template.isEdited === true
    ? createMessage('finding.secret-missing', { cluster, ...use })
    : createMessage('finding.shared-secret-missing', { template: template.name, ...use })

const findMissingAndChanged = (context: Deps, plan: Plan): readonly Finding[] => {
  const { cluster } = plan
  const planned = new Map(Object.entries(plan.resolved.secrets ?? {}))
  const approved = approvedRevisions(context, cluster)
  const all = secretUsesOf(plan.spec)
  return [...new Set(all.map(({ name }) => name))].flatMap((name) => {
    const uses = all.filter((use) => use.name === name)
    const users = formatNameList(uses.map(({ by }) => by))
    const revision = planned.get(name)
    if (revision === undefined)
      return uses.every(({ isHostFile }) => !isHostFile) && hasApprovedAddons(context, plan)
        ? []
        : [finding('fatal', missingSecretMessage(plan, { name, users }))]
    return revision === (approved.get(name) ?? revision)
      ? []
      : [finding('note', createMessage('finding.secret-changed', { name, revision, users }))]
  })
}

/**
 * Before 0.26.0, two templates could give a secret the same revision. A box that moves would keep the old
 * value.
 */
const findAmbiguousSecrets = (
  { state }: Deps,
  { cluster, resolved: { template } }: Plan,
): readonly Finding[] => {
  const before = state.clusters.get(cluster)?.resolved.template
  if (template === undefined || before === undefined || before.name === template.name) return []
  return Object.entries(template.secrets)
    .filter(([name, revision]) => before.secrets[name] === revision)
    .map(([name]) =>
      finding('fatal', createMessage('finding.shared-secret-ambiguous', { name, template: template.name })),
    )
}

const plannedSecrets = async ({ db }: Deps, { cluster, resolved }: Plan): Promise<readonly StoredSecret[]> =>
  resolved.secrets === undefined
    ? []
    : (await readAvailableSecrets(db, cluster, resolved)).filter(
        (one) => resolved.secrets?.[one.name] === one.revision,
      )

const findOversizedStep = ({ state }: Deps, plan: Plan, secrets: readonly StoredSecret[]): Finding[] => {
  for (const { action } of secrets.length === 0 ? [] : plan.phases.flatMap(({ lines }) => lines)) {
    const sent = stepDefinitionOf(action.kind).secrets(action.params).map(namedSecretOf)
    const carried = secrets.filter(({ name }) => sent.includes(name))
    if (carried.length === 0) continue
    const length = carried.reduce(
      (sum, one) => sum + sealedLengthOf(one),
      JSON.stringify(action.params).length,
    )
    if (length <= ORDER_ROOM) continue
    const names = formatNameList(carried.map(({ name }) => name).toSorted())
    const host = hostNameOf(state, action.host)
    return [finding('fatal', createMessage('finding.secrets-too-large', { names, host }))]
  }
  return []
}

/** Adds findings for the secrets that are missing, have new values, or don't fit into an order. */
export const withSecretFindings = async (context: Deps, plan: Plan): Promise<Plan> => {
  const added = [
    ...findMissingAndChanged(context, plan),
    ...findAmbiguousSecrets(context, plan),
    ...findOversizedStep(context, plan, await plannedSecrets(context, plan)),
  ]
  return added.length === 0 ? plan : { ...plan, findings: [...plan.findings, ...added] }
}

/** Throws forecast.stale if a value that the plan would deliver was replaced or deleted since. */
export const assertSecretsStored = async (context: Deps, plan: Plan): Promise<void> => {
  const stored = await plannedSecrets(context, plan)
  const adopted = secretsToAdopt(context.state, plan.resolved)
  const lost = Object.keys(plan.resolved.secrets ?? {}).find(
    (name) => !adopted.has(name) && stored.every((one) => one.name !== name),
  )
  if (lost !== undefined)
    throw new DroverError('forecast.stale', `the secret ${lost} has changed since this plan was made`)
}
