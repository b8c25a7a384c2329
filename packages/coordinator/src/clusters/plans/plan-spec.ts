import { isDeepStrictEqual } from 'node:util'
import {
  type ClusterSpec,
  createMessage,
  type Finding,
  type HostId,
  type LostHost,
  type ResolvedConfig,
} from '@drover/protocol'
import { withChoices } from '../../core/planner/defaults/choose-defaults.ts'
import { finding } from '../../core/planner/finding.ts'
import { withRemovedAsLost } from '../../core/planner/membership/leave-out-removed.ts'
import { removedMembersOf } from '../reconciler/removed-members.ts'
import { waitForLeftoverOrders } from '../requests/plan-request.ts'
import { findBlockedJoins } from '../../hosts/queries/check-network.ts'
import { type SubmittedSpec, writeSpecText } from '../../store/plan-notes.ts'
import { createPlan, type StoredPlan } from './create-plan.ts'
import { type PlanRequest, previewResolvedConfig, withNewAddresses } from './resolve-spec.ts'
import { createDefaultsChooser } from './plan-defaults.ts'
import { findAddressConflicts } from './find-address-conflicts.ts'
import { findUndoneEdits } from './find-undone-edits.ts'
import { keepNodeLabels } from './keep-node-labels.ts'
import { readEtcdLogs } from './read-etcd-logs.ts'
import { inspectForPlan } from './inspect-for-plan.ts'
import { measureRoundTrips } from './measure-round-trips.ts'
import { refreshHostsForSpec } from './refresh-hosts.ts'
import { checkBaseRevision } from './spec-revision.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { updateSpecText } from './update-spec-text.ts'
import { protectData } from './protect-data.ts'
import type { Context, OperationDeps } from '../../fleet/context.ts'

/**
 * Returns a cluster's resolved config for a plan that the operator will review, or undefined if there is no
 * such cluster. An automatically replaced host that is back online loses its `unasked` flag, so that the plan
 * uninstalls its k3s. Its volumes stay, as on a host that a person has replaced.
 */
const configWithReturnedHosts = (
  { clusters, live }: FleetState,
  name: string,
): ResolvedConfig | undefined => {
  const resolved = clusters.get(name)?.resolved
  if (resolved?.lost === undefined) return resolved
  const lost = Object.entries(resolved.lost).map(([id, host]): [string, LostHost] => {
    const { unasked, ...rest } = host
    const isBack = live.get(id as HostId)?.online === true
    return [id, unasked !== undefined && isBack ? { ...rest, keepsVolumes: true } : host]
  })
  return { ...resolved, lost: Object.fromEntries(lost) }
}

type StartingPoint = {
  readonly spec: ClusterSpec
  readonly previous: ResolvedConfig | undefined
  readonly notes: readonly Finding[]
}

/**
 * Returns the spec and config that planning starts from. After a database restore, members that were removed
 * since the database's backup are treated as lost.
 */
const startingPointOf = ({ state, now }: OperationDeps, submitted: ClusterSpec): StartingPoint => {
  const cluster = state.clusters.get(submitted.cluster)
  const stored = configWithReturnedHosts(state, submitted.cluster)
  if (cluster === undefined || stored === undefined) return { spec: submitted, previous: stored, notes: [] }
  const removed = removedMembersOf(state, cluster)
  const { spec, previous } = withRemovedAsLost({ spec: submitted, previous: stored }, removed, now())
  const notes = removed
    .filter(({ name }) => submitted.agents?.names?.includes(name) === true)
    .map(({ id, name: host }) => finding('note', createMessage('finding.spec-names', { host }), [id]))
  return { spec, previous, notes }
}

/** A cluster stays in its template when a user gives it another spec, and is then shown as behind. */
const editedTemplateOf = (
  { clusters }: FleetState,
  submitted: ClusterSpec,
  completed: ClusterSpec,
): ResolvedConfig['template'] => {
  const cluster = clusters.get(submitted.cluster)
  const template = cluster?.resolved.template
  return template === undefined ||
    [submitted, completed].some((spec) => isDeepStrictEqual(cluster?.spec, spec))
    ? template
    : { ...template, isEdited: true }
}

type SpecRequest = PlanRequest & {
  readonly discardClaims?: readonly string[] | undefined
  /** The revision that the spec started from. */
  readonly baseRevision?: string | undefined
  readonly isJustEnrolled?: boolean
  /** Set if a command or the web page has edited the approved spec, and asks for that change alone. */
  readonly isEdit?: boolean
}

/** Plans a spec that a user applies, after asking its hosts for fresh reports. `written` is the user's text. */
export const planSpec = async (
  context: Context,
  { discardClaims = [], baseRevision, isJustEnrolled, isEdit = false, ...request }: SpecRequest,
  written: SubmittedSpec | null,
): Promise<StoredPlan> => {
  const { among, isAdoption, notes = [] } = request
  const { spec: submitted } = startingPointOf(context, request.spec)
  const chooseDefaults = createDefaultsChooser(context, { ...request, spec: submitted })
  const expected = withChoices(submitted, await chooseDefaults())
  const { spec } = withNewAddresses(context, { ...request, spec: expected, followsAddresses: true })
  const resolved = previewResolvedConfig(context, spec, among)
  const [used, blocked, review] = await Promise.all([
    findAddressConflicts(context, spec, among),
    isAdoption === true ? [] : findBlockedJoins(context, spec, resolved),
    inspectForPlan(context, { kind: 'spec', spec, resolved, isPlannedAgain: request.isDryRun }),
    refreshHostsForSpec(context, spec, { among, isJustEnrolled }),
    measureRoundTrips(context, spec, among),
    waitForLeftoverOrders(context, spec.cluster),
  ])
  const etcdLogs = await readEtcdLogs(context, spec)
  // The hosts' addresses, and the cluster, may have changed while the hosts reported.
  const defaults = await chooseDefaults()
  const completed = withChoices(submitted, defaults)
  const checked = await checkBaseRevision(context, spec.cluster, baseRevision)
  const isNewFile =
    baseRevision === undefined && request.template === undefined && request.keepsDefaults !== true
  const undone = isNewFile ? await findUndoneEdits(context, completed, request.by) : []
  const start = startingPointOf(context, request.spec)
  const stored = await createPlan(
    context,
    {
      ...request,
      ...checked,
      spec: completed,
      notes: [
        ...notes,
        ...defaults.findings,
        ...(request.checkCompleted?.(completed) ?? []),
        ...start.notes,
        ...undone,
        ...used,
        ...blocked,
      ],
      review,
      protect: async (target) => {
        const labels = await keepNodeLabels(context, target, 'fatal')
        const data = await protectData(context, { ...target, resolved: labels.resolved }, discardClaims)
        return { ...data, findings: [...data.findings, ...labels.findings] }
      },
      followsAddresses: true,
      followsLabels: !isEdit,
      etcdLogs,
      template: request.template ?? editedTemplateOf(context.state, submitted, completed),
    },
    start.previous,
  )
  // Planning may have given the spec new addresses, or left out removed hosts.
  const change = { before: withChoices(request.spec, defaults), after: stored.plan.spec }
  const text = written && (await updateSpecText(context, written, change))
  if (text !== null)
    await writeSpecText(context.db, stored.row.id, {
      ...text,
      ...(baseRevision !== undefined && { isEdit: true }),
    })
  return stored
}
