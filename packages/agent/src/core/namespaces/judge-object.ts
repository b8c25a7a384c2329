// Decides what a restore does with each object that a snapshot has in a namespace.
import { isSameJson, type Json } from '@drover/protocol'
import { LOAD_LABEL, type ObjectOutcome } from '@drover/protocol/volumes'
import { finalStatusOf, isTask, taskNameOf, wasRunning } from './one-time-work.ts'
import { createOwnership, releaseOf } from './ownership.ts'
import {
  type ApiObject,
  controllerOf,
  type Fields,
  isClaim,
  isJob,
  isTokenSecret,
  ownersOf,
  partOf,
  pathOf,
  restoringOf,
  type SavedObject,
  titleOf,
} from './saved-object.ts'
import { describeTakenAddresses, type LiveAddresses } from './service-addresses.ts'

/** What the cluster has now, and what the user has asked for. */
export type LiveState = LiveAddresses & {
  /** The resources that it doesn't serve, and won't after the restore. */
  readonly missingApis: ReadonlySet<string>
  /** The outlines of the Secrets in the namespace in which Helm records its releases. */
  readonly releases: readonly ApiObject[]
  /** The paths of the Jobs' owners that exist. */
  readonly jobOwners?: ReadonlySet<string>
  /** The tasks to run again, as KIND/NAME. */
  readonly start?: readonly string[] | undefined
}

/** Returns null for an object that isn't worth a word, such as one that Kubernetes creates by itself. */
export type ObjectJudge = (saved: SavedObject, live?: ApiObject | null) => ObjectOutcome | null

/** These describe a moment. A new VolumeSnapshot would be of the data that the claim has now. */
export const TRANSIENT_RESOURCES: ReadonlySet<string> = new Set([
  'events',
  'events.events.k8s.io',
  'leases.coordination.k8s.io',
  'volumesnapshots.snapshot.storage.k8s.io',
])

/** A controller can't make these again as they were: it would choose a new password, address or volume. */
const STATEFUL_RESOURCES: ReadonlySet<string> = new Set([
  'secrets',
  'configmaps',
  'services',
  'persistentvolumeclaims',
])

/** Returns a function that gives the outcome for one of these objects, from the live one of its name. */
export const createObjectJudge = (outlines: readonly SavedObject[], state: LiveState): ObjectJudge => {
  const ownership = createOwnership(outlines)
  const isGenerated = createGeneratedCheck(outlines)
  const changedReleases = releasesChangedSince(outlines, state)
  const staysOut = (saved: SavedObject): boolean =>
    isTask(saved, ownership) && state.start?.includes(taskNameOf(saved)) !== true

  const isLeftToController = (saved: SavedObject): boolean => {
    if (controllerOf(saved.object) === undefined) return false
    if (STATEFUL_RESOURCES.has(saved.resource.name)) return isTokenSecret(saved.object)
    // A restored owner that missed its Job would run it again. A CronJob only goes on with its schedule.
    const [owner] = isJob(saved) ? ownership.ancestorsOf(saved) : []
    if (owner === undefined || owner.resource.name === 'cronjobs.batch') return true
    return isTask(owner, ownership) || state.jobOwners?.has(pathOf(owner)) === true
  }

  return (saved, live = null) => {
    const { resource, object } = saved
    if (isGenerated(saved)) return null
    if (isLeftToController(saved)) return resource.isOutside ? null : 'owned'
    if (live !== null && isThereForGood(saved, live)) {
      if (resource.isOutside) return null
      return differs(saved, live) ? 'differs' : 'exists'
    }
    if (staysOut(saved)) return 'task'
    if (changedReleases.has(releaseOf(object))) return 'other-release'
    if (state.missingApis.has(resource.name)) return 'no-api'

    if (resource.isOutside) return 'outside'
    if (isTokenSecret(object)) return 'new-token'
    if (isJob(saved) && finalStatusOf(object) !== null) return 'finished'
    if (isJob(saved) && wasRunning(object)) return 'suspended'
    const isDisplaced = resource.name === 'services' && describeTakenAddresses(object, state).length > 0
    return isDisplaced ? 'new-address' : 'created'
  }
}

/** Finds what Kubernetes or Drover creates without being asked, and what was being deleted. */
const createGeneratedCheck = (outlines: readonly SavedObject[]) => {
  const selecting = new Set(
    outlines
      .filter(({ resource, object }) => resource.name === 'services' && partOf(object, 'spec')['selector'])
      .map(({ object }) => object.metadata.name),
  )
  return ({ resource, object }: SavedObject): boolean => {
    const { name, labels, deletionTimestamp } = object.metadata
    if (deletionTimestamp !== undefined || LOAD_LABEL in labels) return true
    if (ownersOf(object).some(({ kind }) => kind === 'Pod')) return true
    if (resource.name === 'configmaps') return name === 'kube-root-ca.crt'
    return resource.name === 'endpoints' && selecting.has(name)
  }
}

/** Helm takes a release's highest revision for the current one, so two histories must not be mixed. */
const releasesChangedSince = (
  outlines: readonly SavedObject[],
  { releases }: LiveState,
): ReadonlySet<unknown> => {
  const revisionOf = ({ metadata, data }: ApiObject): string => JSON.stringify([metadata.name, data])
  const saved = new Set(outlines.flatMap(({ object }) => (releaseOf(object) ? revisionOf(object) : [])))
  return new Set(
    releases.filter((live) => !saved.has(revisionOf(live))).flatMap((live) => releaseOf(live) ?? []),
  )
}

/** A claim that is being deleted still has its data, and stays as long as a pod uses it. */
const isThereForGood = (saved: SavedObject, live: ApiObject): boolean =>
  restoringOf(live) === undefined &&
  !isBlankAccount(saved, live) &&
  (live.metadata.deletionTimestamp === undefined || isClaim(saved))

/** Kubernetes creates the account `default` with each namespace, so it is there before the saved one can be. */
export const isBlankAccount = (saved: SavedObject, live: ApiObject): boolean => {
  const isBlank = (account: ApiObject): boolean => {
    const { labels, annotations } = account.metadata
    return Object.keys({ ...accountSettingsOf(account), ...labels, ...annotations }).length === 0
  }
  return titleOf(saved) === 'ServiceAccount default' && isBlank(live) && !isBlank(saved.object)
}

const accountSettingsOf = ({
  apiVersion: _version,
  kind: _kind,
  metadata: _metadata,
  ...rest
}: ApiObject): Fields => rest

const differs = ({ resource, object }: SavedObject, live: ApiObject): boolean => {
  const differIn = (contentOf: (one: ApiObject) => unknown): boolean =>
    !isSameJson(contentOf(object) as Json, contentOf(live) as Json)
  if (resource.name === 'serviceaccounts') return differIn(accountSettingsOf)
  if (!['secrets', 'configmaps'].includes(resource.name)) return false
  if (releaseOf(object) !== undefined || isTokenSecret(object)) return false
  return differIn((one) => [partOf(one, 'data'), partOf(one, 'binaryData')])
}
