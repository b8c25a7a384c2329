// Compares a namespace in a snapshot with the cluster. It reads the objects three times, and keeps none of them:
// for their outlines, for their outcomes, and to pass on the missing ones.
import { formatNameList } from '@drover/protocol'
import {
  isCreatedOutcome,
  isNamedOutcome,
  type NamespaceReport,
  type ObjectOutcome,
} from '@drover/protocol/volumes'
import { pMapIterable } from 'p-map'
import * as z from 'zod'
import { createObjectJudge, type LiveState } from '../../core/namespaces/judge-object.ts'
import { isTask, taskNameOf } from '../../core/namespaces/one-time-work.ts'
import { CLUSTER_ROLES, CRDS, describeRights } from '../../core/namespaces/outside-objects.ts'
import { createOwnership, outlineOf, type Ownership } from '../../core/namespaces/ownership.ts'
import { claimsUsedBy } from '../../core/namespaces/restore-order.ts'
import {
  type ApiObject,
  ApiObjectSchema,
  isClaim,
  isJob,
  NAMESPACES,
  objectPathOf,
  partOf,
  pathOf,
  type SavedObject,
} from '../../core/namespaces/saved-object.ts'
import { describeTakenAddresses } from '../../core/namespaces/service-addresses.ts'
import type { HostReader } from '../../host/host.ts'
import { asAdmin, getPages, readObject } from '../../host/read/kube-objects.ts'
import { compareClaims } from './compare-claims.ts'
import type { MissingObjects } from './export-file.ts'
import type { NamespaceContents } from './list-namespace.ts'
import { CONCURRENT_REQUESTS, readAddresses, readLive } from './read-live.ts'

type Group = NamespaceReport['groups'][number]

/**
 * Returns the objects to create, and a report that has no object's contents. `start` names tasks to run
 * again.
 */
export const compareNamespace = async (
  host: HostReader,
  namespace: string,
  { objects, resources, unreadable }: NamespaceContents,
  start?: readonly string[],
): Promise<{ readonly missing: MissingObjects; readonly report: NamespaceReport }> => {
  const outlines: SavedObject[] = []
  /** The few objects that the report needs whole. */
  const claims: SavedObject[] = []
  const outside = new Map<string, SavedObject>()
  for await (const saved of objects) {
    outlines.push(outlineOf(saved))
    if (isClaim(saved)) claims.push(saved)
    if (saved.resource.isOutside && saved.resource.name !== CRDS) outside.set(pathOf(saved), saved)
  }
  const ownership = createOwnership(outlines)
  const state = { ...(await readLiveState(host, namespace, outlines, ownership)), start }
  const judge = createObjectJudge(outlines, state)

  const ownClaims = claims.filter((claim) => judge(claim) !== null)
  const claimNames = ownClaims.map(({ object }) => object.metadata.name)

  const groups = new Map<string, Group>()
  const created = new Set<string>()
  const started: string[] = []
  const gettingWorkloads = new Set<string>()
  const judgeOne = async (saved: SavedObject) => ({
    saved,
    outcome: judge(saved, await readLive(host, saved)),
  })
  for await (const { saved, outcome } of pMapIterable(objects, judgeOne, {
    concurrency: CONCURRENT_REQUESTS,
  })) {
    if (outcome === null) continue
    addToGroups(groups, saved, outcome, await noteOf(host, saved, outcome, { state, outside }))
    if (!isCreatedOutcome(outcome)) continue
    created.add(pathOf(saved))
    if (isTask(saved, ownership)) started.push(taskNameOf(saved))
    for (const claim of claimsUsedBy(saved, claimNames)) gettingWorkloads.add(claim)
  }

  const newVolumes = [...outside.values()].filter(
    (saved) => saved.resource.name === 'persistentvolumes' && created.has(pathOf(saved)),
  )
  const compared = await compareClaims(host, ownClaims, newVolumes)
  const claimsByName = new Map(compared.map((claim) => [claim.name, claim]))

  async function* listMissing(): AsyncGenerator<SavedObject> {
    for await (const saved of objects) {
      const claim = isClaim(saved) ? claimsByName.get(saved.object.metadata.name) : undefined
      if (!created.has(pathOf(saved)) && claim?.lacksOwners !== true) continue
      yield {
        ...saved,
        precedes: ownership.ancestorsOf(saved).flatMap(({ object }) => object.metadata.uid ?? []),
        ...(ownership.hadReadyPod(saved) && { hadPods: true }),
        ...(claim?.retainedVolume && { volume: claim.retainedVolume.name }),
        ...(claim?.lacksOwners && { isBound: true }),
      }
    }
  }

  const claimReports = compared.map(({ name, live, retainedVolume }) => ({
    name,
    live,
    retainedVolume,
    getsWorkload: gettingWorkloads.has(name),
  }))
  const unread = unreadable.map((kind): Group => ({ outcome: 'unreadable', kind, count: 0, names: [] }))
  return {
    missing: {
      objects: listMissing(),
      resources: [...resources],
      leftOut: [...groups.values()].flatMap(describeLeftOut),
    },
    report: { groups: [...groups.values(), ...unread], started, claims: claimReports },
  }
}

const readLiveState = async (
  host: HostReader,
  namespace: string,
  outlines: readonly SavedObject[],
  ownership: Ownership,
): Promise<LiveState> => {
  const exists = async (path: `/${string}`): Promise<boolean> =>
    (await readObject(host, path, z.object({}))) !== null

  const missingApis = new Set<string>()
  for (const [name, path] of new Map(outlines.map(({ resource }) => [resource.name, resource.path])))
    if (!(await exists(`${path}?limit=1`))) missingApis.add(name)
  for (const crd of outlines.filter(({ resource }) => resource.name === CRDS))
    if (!(await exists(pathOf(crd)))) missingApis.delete(crd.object.metadata.name)

  const jobOwners = new Set<string>()
  const owners = outlines.filter(isJob).flatMap((job) => ownership.ancestorsOf(job).slice(0, 1))
  for (const path of new Set(owners.map(pathOf))) if (await exists(path)) jobOwners.add(path)

  const releases: ApiObject[] = []
  const helm = `/api/v1/namespaces/${namespace}/secrets?labelSelector=owner%3Dhelm` as const
  for await (const page of getPages(asAdmin(host), helm, ApiObjectSchema))
    releases.push(...(page ?? []).map((object) => outlineOf({ resource: NAMESPACES, object }).object))

  return { ...(await readAddresses(host)), missingApis, jobOwners, releases }
}

/** Returns what the plan must say about an object beside its name. */
const noteOf = async (
  host: HostReader,
  saved: SavedObject,
  outcome: ObjectOutcome,
  { state, outside }: { readonly state: LiveState; readonly outside: ReadonlyMap<string, SavedObject> },
): Promise<string | undefined> => {
  if (outcome === 'new-address') return formatNameList(describeTakenAddresses(saved.object, state))
  if (outcome !== 'outside') return undefined
  const { kind, name } = partOf(saved.object, 'roleRef')
  if (typeof name !== 'string') return describeRights(saved, null)
  const roles =
    kind === 'ClusterRole'
      ? `/apis/${saved.resource.apiVersion}/${CLUSTER_ROLES.split('.')[0] ?? ''}`
      : saved.resource.path.replace(/rolebindings$/, 'roles')
  const path = objectPathOf({ ...saved.resource, path: roles as `/${string}` }, name)
  return describeRights(
    saved,
    (await readObject(host, path, ApiObjectSchema)) ?? outside.get(path)?.object ?? null,
  )
}

const MAX_NAMES = 10
/** For the objects that the user must decide about. */
const MAX_NAMED = 200

const addToGroups = (
  groups: Map<string, Group>,
  { resource, object: { metadata } }: SavedObject,
  outcome: ObjectOutcome,
  note: string | undefined,
): void => {
  const kind = outcome === 'no-api' ? resource.name : resource.kind
  const group = groups.getOrInsert(`${outcome} ${kind}`, { outcome, kind, count: 0, names: [] })
  group.count += 1
  if (group.count > (isNamedOutcome(outcome) ? MAX_NAMED : MAX_NAMES)) return
  const name =
    resource.isOutside && metadata.namespace ? `${metadata.namespace}/${metadata.name}` : metadata.name
  group.names.push(name)
  if (note !== undefined) group.notes = { ...group.notes, [name]: note }
}

const LEFT_OUT: Readonly<Partial<Record<ObjectOutcome, string>>> = {
  task: 'stayed out, so that no one-time work runs again',
  differs: 'existed with other data, and stayed as it was',
}

const describeLeftOut = ({ outcome, kind, names }: Group): readonly string[] =>
  outcome in LEFT_OUT ? [`${kind} ${formatNameList(names, MAX_NAMES)} ${LEFT_OUT[outcome] ?? ''}`] : []
