import { isDeepStrictEqual } from 'node:util'
import { createMessage, DroverError, formatMessage } from '@drover/protocol'
import { SPEC_BATCH } from '@drover/protocol/rollouts'
import { pickRevisions } from '@drover/protocol/secrets'
import {
  secretNamesIn,
  type Template,
  type TemplateBody,
  type TemplateProgress,
  versionQueryOf,
} from '@drover/protocol/templates'
import { findRelease } from '../../clusters/plans/read-spec.ts'
import type { Rollout, RolloutItem } from '../../core/rollouts/rollout.ts'
import type { TemplateRevision } from '../../core/templates/template.ts'
import type { Context } from '../../fleet/context.ts'
import { RECORD_NAMES } from '../../fleet/revocations.ts'
import { boxesOf, type TemplateDraft } from '../../clusters/templates.ts'
import { readClusterSecrets, sharedSecretOwner } from '../../store/cluster-secrets.ts'
import { updateRollout } from '../rollouts/save-rollout.ts'
import { assertDraft, createDraft, type Creator, withItems } from '../rollouts/specs/draft.ts'
import { specParamsOf } from '../rollouts/specs/params.ts'
import { planSpecs, unplannedItem } from '../rollouts/specs/plan-specs.ts'
import { proveRevision } from './prove-revision.ts'
import { renderBox } from './render-box.ts'
import { readFailedBoxes, withEarlierBaseline, withFailedBoxesFirst } from './failed-boxes.ts'
import { findUntestableFirewall } from '../rollouts/specs/template-firewall.ts'

/** Resolves a release channel only once, so that a host that joins much later still gets the approved release. */
const pinVersion = async (
  context: Context,
  template: Template,
  upgrade: boolean,
): Promise<Pick<TemplateRevision, 'version' | 'channel'>> => {
  const query = versionQueryOf(template)
  if (typeof query === 'string') return { version: query, channel: null }
  const before = context.state.templates.get(template.name)?.current
  const approved = before?.channel === query.word ? before.version : null
  const release = await findRelease(context, query, { approved, upgrade })
  if (release.version === null) throw new DroverError('spec.invalid', `k3s.version: ${release.reason}`)
  return { version: release.version, channel: query.word }
}

const newestSecretsOf = async ({ db }: Context, template: Template): Promise<TemplateRevision['secrets']> => {
  const stored = await readClusterSecrets(db, sharedSecretOwner(template.name))
  const newest = Object.fromEntries(stored.toReversed().map(({ name, revision }) => [name, revision]))
  return pickRevisions(newest, secretNamesIn(template, Object.keys(newest)))
}

/** Returns the template's current revision if nothing has changed, and otherwise the next. */
const revisionOf = async (
  context: Context,
  template: Template,
  upgrade: boolean,
): Promise<TemplateRevision> => {
  const choices = {
    ...(await pinVersion(context, template, upgrade)),
    secrets: await newestSecretsOf(context, template),
    hasDefaults: true as const,
    hasBooleans: true as const,
  }
  const before = context.state.templates.get(template.name)?.current
  const last = before?.revision ?? context.removals.removedUpTo(RECORD_NAMES.template(template.name))
  const same = { ...template, ...choices, revision: last }
  return isDeepStrictEqual(structuredClone(same), structuredClone(before))
    ? same
    : { ...same, revision: last + 1 }
}

type DraftRequest = Pick<TemplateBody, 'file' | 'upgrade' | 'strategy'> & { readonly template: Template }

/** Stores an empty rollout for a template's clusters, and for the admitted hosts that would get one. */
export const createTemplateDraft = async (
  context: Context,
  { template, file, upgrade, strategy }: DraftRequest,
  creator: Creator,
): Promise<TemplateProgress> => {
  const stored = context.state.templates.get(template.name)
  // A script may apply the next revision the moment that a rollout ends.
  if (stored !== undefined) await proveRevision(context, stored)
  const before = context.state.templates.get(template.name)
  const revision = await revisionOf(context, template, upgrade)
  const all = boxesOf(context.state, template)
  const draft: TemplateDraft = {
    revision,
    after: before?.rollout ?? null,
    isNew: revision.revision !== before?.proven?.revision,
    file,
    firewallError: findUntestableFirewall(context, template),
    failed: await readFailedBoxes(context, revision),
    boxes: all.flatMap(({ host, cluster, obstacle }) =>
      obstacle === null && cluster !== null ? { host: host.id, cluster } : [],
    ),
    leftOut: all.flatMap(({ host, obstacle }) =>
      obstacle === null ? [] : { host: host.name, text: formatMessage(obstacle) },
    ),
  }
  const source = `template ${template.name}, revision ${String(revision.revision)}`
  const request = {
    source,
    specs: draft.boxes.length,
    upgrade,
    strategy: withFailedBoxesFirst(strategy, draft),
    template: draft,
  }
  return { id: (await createDraft(context, request, creator)).id, planned: 0, total: draft.boxes.length }
}

/** Each request for a batch reads the whole draft, so the number of batches must not grow with the fleet. */
const MAX_BATCHES = 20

/** Skips an item whose spec has an error, so that the error doesn't affect the other clusters. */
const skippedIfInvalid = ({ now }: Context, item: RolloutItem): RolloutItem => {
  const params = specParamsOf(item)
  const [error] = params.errors
  if (error === undefined) return item
  const message = createMessage('rollout.item.plan-error', { why: error.text })
  return { ...item, state: 'skipped', message, endedAt: now(), params: { ...params, outline: null } }
}

const BOX_CHANGED_ERRORS = [
  { line: null, text: 'its labels or its cluster changed while the template was planned' },
]

/** Renders and plans the next of a draft's clusters. */
export const planNextBoxes = async (
  context: Context,
  rollout: Rollout,
  draft: TemplateDraft,
): Promise<TemplateProgress> => {
  assertDraft(rollout)
  const { revision, boxes, file } = draft
  const planned = new Set(rollout.items.map(({ name }) => name))
  const size = Math.max(SPEC_BATCH.maxSpecs, Math.ceil(boxes.length / MAX_BATCHES))
  const batch = boxes.filter(({ cluster }) => !planned.has(cluster)).slice(0, size)
  const hosts = batch.flatMap(({ host }) => context.state.hosts.get(host) ?? [])
  const current = new Map(boxesOf(context.state, revision, hosts).map((box) => [box.host.id, box]))
  const specs = batch.flatMap(({ host, cluster }) => {
    const box = current.get(host)
    return box?.obstacle === null && box.cluster === cluster
      ? renderBox(revision, { host: box.host, cluster, file })
      : []
  })
  const changed = batch.filter(({ cluster }) => !specs.some((spec) => spec.cluster === cluster))
  const items = [
    ...(await planSpecs(context, rollout, specs)),
    ...changed.map(({ cluster }) => unplannedItem(context, { cluster, file }, BOX_CHANGED_ERRORS)),
  ].map((item) => skippedIfInvalid(context, withEarlierBaseline(draft, item)))
  const after = await updateRollout(context, rollout.id, (stored) => withItems(stored, items))
  return { id: rollout.id, planned: after.items.length, total: boxes.length }
}
