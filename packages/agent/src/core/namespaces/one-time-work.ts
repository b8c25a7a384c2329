// A restore starts no one-time work. The volumes may already have its result, and an operator's task may be
// an old restore that would overwrite them.
import { isOneTimePod, type Ownership } from './ownership.ts'
import { type ApiObject, conditionsOf, type Fields, partOf, type SavedObject } from './saved-object.ts'

/** Kubernetes's own groups have no dot, or end in `k8s.io`. */
const CUSTOM_API = /^[^/]+\.[^/]+(?<!\.k8s\.io)\//
/** k3s installs a chart with a Job, but keeps it installed. */
const HELM_CHARTS = 'helmcharts.helm.cattle.io'

/** True for a pod or a custom resource that would start its work again as soon as it was created. */
export const isTask = (saved: SavedObject, ownership: Ownership): boolean => {
  const { resource, object } = saved
  if (resource.name === 'pods') return isOneTimePod(saved)
  if (!CUSTOM_API.test(resource.apiVersion) || resource.name === HELM_CHARTS) return false
  return (
    !ownership.hasLastingWorkload(saved) && (ownership.ownsOneTimeWork(saved) || reportsCompletion(object))
  )
}

/** As the user names it, such as `Restore/nightly`. */
export const taskNameOf = ({ resource, object }: SavedObject): string =>
  `${resource.kind}/${object.metadata.name}`

const TASK_CONDITION = /^(?:Completed?|Succeeded|Finished|Done)$/
const TASK_PHASE =
  /^(?:completed?|succeeded|success(?:ful)?|finished|done|(?:partially)?failed|in-?progress)$/i
const TASK_FIELD = /^(?:(?:start|completion)Time(?:stamp)?|(?:started|completed|finished)(?:At|Time)?)$/

/** A task that hasn't ended counts too: it has a time of its start, or such a condition that is still false. */
const reportsCompletion = (object: ApiObject): boolean => {
  const status = partOf(object, 'status')
  return (
    conditionsOf(object).some(({ type }) => TASK_CONDITION.test(type)) ||
    [status['phase'], status['state']].some((value) => typeof value === 'string' && TASK_PHASE.test(value)) ||
    Object.keys(status).some((field) => TASK_FIELD.test(field))
  )
}

/** The first condition of each pair decides how a Job ends, and the second follows when its pods have. */
const JOB_ENDS = [
  ['SuccessCriteriaMet', 'Complete'],
  ['FailureTarget', 'Failed'],
] as const

/** Returns the status that keeps a new Job from running, or null if the saved one hadn't finished. */
export const finalStatusOf = (job: ApiObject): Fields | null => {
  const met = conditionsOf(job).filter(({ status }) => status === 'True')
  for (const types of JOB_ENDS) {
    const end = met.findLast(({ type }) => types.some((one) => one === type))
    if (end === undefined) continue
    const { startTime, completionTime, succeeded, failed, completedIndexes, failedIndexes } = partOf(
      job,
      'status',
    )
    const endedAt = completionTime ?? end['lastTransitionTime']
    return {
      conditions: types.map((type) => ({ ...end, type })),
      startTime: startTime ?? endedAt,
      ...(types[1] === 'Complete' && { completionTime: endedAt }),
      succeeded,
      failed,
      completedIndexes,
      failedIndexes,
    }
  }
  return null
}

/** True for a Job that was running or about to, and therefore returns suspended. */
export const wasRunning = (job: ApiObject): boolean =>
  finalStatusOf(job) === null && partOf(job, 'spec')['suspend'] !== true
