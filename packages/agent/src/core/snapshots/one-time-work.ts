// A restore takes the objects back, but not the volumes or the world outside. Work that was still to be done in
// the snapshot may have been done since, so it must not start again. The kubelet and the controllers start
// with the API server, so the objects are edited in the stopped datastore. No edit changes an object's length,
// which etcd's file couldn't take.
import { CHART_LABEL, type HeldWork } from '@drover/protocol'
import { LOAD_LABEL } from '@drover/protocol/volumes'
import { isInfrastructure } from '../k3s/containers.ts'
import { encodeVarint, type ProtobufField } from '../protobuf.ts'
import {
  fieldsAt,
  isBeingDeleted,
  isProtobuf,
  storedFieldOf,
  storedFieldsOf,
  type StoredObject,
  textOf,
} from './stored-objects.ts'

const JOBS = '/registry/jobs/'
const PODS = '/registry/pods/'
const CRON_JOBS = '/registry/cronjobs/'
export const ONE_TIME_WORK_PREFIXES: readonly string[] = [JOBS, PODS, CRON_JOBS]

/** The numbers of nested fields, from the `generated.proto` files of k8s.io/api and k8s.io/apimachinery. */
const METADATA = {
  name: [1, 1],
  namespace: [1, 3],
  createdSeconds: [1, 8, 1],
  labelKeys: [1, 11, 1],
  ownerKinds: [1, 13, 1],
  finalizers: [1, 14],
} as const
const JOB = { suspend: [2, 10], conditions: [3, 1] } as const
const CONDITION = { type: [1], status: [2] } as const
const POD = { restartPolicy: [2, 3], phase: [3, 1] } as const
const CRON_JOB = { suspend: [2, 4], active: [3, 1], lastScheduleTime: [3, 4] } as const

/** Lists what {@link holdOneTimeWork} keeps from starting, Jobs first. Returns null if that can't be read. */
export const listOneTimeWork = (objects: readonly StoredObject[]): readonly HeldWork[] | null => {
  const all = objects.filter(({ key }) => ONE_TIME_WORK_PREFIXES.some((prefix) => key.startsWith(prefix)))
  if (!all.every(({ value }) => isProtobuf(value))) return null
  const named = (kind: HeldWork['kind'], isHeld: (object: StoredObject) => boolean): readonly HeldWork[] =>
    all
      .filter(isHeld)
      .toSorted((a, b) => (a.key < b.key ? -1 : 1))
      .map(({ value }) => ({
        kind,
        namespace: textOf(storedFieldOf(value, METADATA.namespace)),
        name: textOf(storedFieldOf(value, METADATA.name)),
      }))
  return [
    ...named('Job', isUnfinishedJob),
    ...named('Pod', (pod) => isUnfinishedPod(pod) && !belongsToJob(pod)),
    ...named('CronJob', (one) => isCronJob(one) && storedFieldOf(one.value, CRON_JOB.suspend)?.value !== 1),
  ]
}

/** Edits an object in place, so that it starts no work that was due by `now`. Returns false if it starts none. */
export const holdOneTimeWork = (object: StoredObject, now: number): boolean => {
  if (isUnfinishedJob(object)) suspendJob(object)
  else if (isUnfinishedPod(object)) failPod(object)
  else if (isCronJob(object)) restartSchedule(object, now)
  else return false
  return true
}

const textsAt = ({ value }: StoredObject, path: readonly number[]): readonly string[] =>
  storedFieldsOf(value, path).map(textOf)

/** k3s's Helm jobs and Drover's own pods can be repeated, and the cluster needs them. */
const isUsersObject = (object: StoredObject, prefix: string): boolean =>
  object.key.startsWith(prefix) &&
  isProtobuf(object.value) &&
  !isBeingDeleted(object) &&
  !textsAt(object, METADATA.labelKeys).some((label) => label === CHART_LABEL || label === LOAD_LABEL)

const isCronJob = (object: StoredObject): boolean => isUsersObject(object, CRON_JOBS)

const isUnfinishedJob = (object: StoredObject): boolean =>
  isUsersObject(object, JOBS) &&
  storedFieldOf(object.value, JOB.suspend)?.value === 0 &&
  !storedFieldsOf(object.value, JOB.conditions).some(
    ({ data }) =>
      ['Complete', 'Failed'].includes(textOf(fieldsAt(data, CONDITION.type)[0])) &&
      textOf(fieldsAt(data, CONDITION.status)[0]) === 'True',
  )

const belongsToJob = (pod: StoredObject): boolean => textsAt(pod, METADATA.ownerKinds).includes('Job')

/**
 * Outside a Job, the infrastructure's pods that aren't restarted serve volumes, or create and delete them. A
 * static pod runs whatever its copy in the API says.
 */
const isUnfinishedPod = (object: StoredObject): boolean =>
  isUsersObject(object, PODS) &&
  ['Never', 'OnFailure'].includes(textOf(storedFieldOf(object.value, POD.restartPolicy))) &&
  ['Pending', 'Running', 'Unknown'].includes(textOf(storedFieldOf(object.value, POD.phase))) &&
  !textsAt(object, METADATA.ownerKinds).includes('Node') &&
  (belongsToJob(object) ||
    !isInfrastructure({ namespace: textOf(storedFieldOf(object.value, METADATA.namespace)) }))

const suspendJob = ({ value }: StoredObject): void => storedFieldOf(value, JOB.suspend)?.bytes.set([1], 1)

/** The word is a letter shorter than the one that it replaces, so its length takes two bytes instead of one. */
const FAILED_PHASE = [0x86, 0, ...Array.from('Failed', (letter) => letter.charCodeAt(0))]
const JOB_TRACKING_FINALIZER = 'batch.kubernetes.io/job-tracking'

/** No kubelet starts a failed pod. Without its finalizer, it doesn't count against its Job's `backoffLimit`. */
const failPod = ({ value }: StoredObject): void => {
  storedFieldOf(value, POD.phase)?.bytes.set(FAILED_PHASE, 1)
  for (const finalizer of storedFieldsOf(value, METADATA.finalizers))
    if (textOf(finalizer) === JOB_TRACKING_FINALIZER) dropField(finalizer)
}

/**
 * Makes a CronJob as new, so that its schedule counts from now. A later `lastScheduleTime` would look like a
 * run that has failed. It also forgets its active Jobs, which are suspended and would block all further runs
 * under `concurrencyPolicy: Forbid`.
 */
const restartSchedule = ({ value }: StoredObject, now: number): void => {
  const created = storedFieldOf(value, METADATA.createdSeconds)
  const [scheduled] = storedFieldsOf(value, [...CRON_JOB.lastScheduleTime, 1])
  // The host's clock may be behind.
  const seconds = encodeVarint(Math.max(Math.ceil(now / 1000), created?.value ?? 0, scheduled?.value ?? 0))
  if (created?.bytes.length === 1 + seconds.length) created.bytes.set(seconds, 1)
  for (const path of [CRON_JOB.lastScheduleTime, CRON_JOB.active])
    for (const field of storedFieldsOf(value, path)) dropField(field)
}

/** The tag of a length-delimited field 15, which neither the metadata nor a CronJob's status has. */
const UNKNOWN_TAG = 15 * 8 + 2

const dropField = ({ bytes }: ProtobufField): void => bytes.set([UNKNOWN_TAG])
