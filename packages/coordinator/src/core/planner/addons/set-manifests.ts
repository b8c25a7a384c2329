import {
  createMessage,
  EMPTY_MANIFEST,
  type HostFacts,
  type Message,
  type PlannerInput,
  type Rule,
  type RuleResult,
  type StepParams,
  textDigest,
  type Wait,
} from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { hasDesiredConfig, isRunningCurrentConfig } from '../desired-state/host-status.ts'
import { type AddonManifest, addonsWithPendingUpdate, desiredManifests } from './index.ts'
import { isApiUp } from '../cluster-state/servers.ts'
import { needsEtcdMigration } from '../cluster-state/datastore.ts'
import { isReachable } from '../cluster-state/freshness.ts'
import { type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { handedOverAddonsOf, isFileOf, PREREQUISITE_SUFFIXES } from './hand-over.ts'
import { keepClaims } from './keep-claims.ts'
import { nextStepFiles } from './manifest-secrets.ts'
import { followRollbacks, recoverChart } from './recover-chart.ts'
import { waitForManifest } from './wait-manifest.ts'
import { waitIfUnreachable } from '../waits/wait.ts'
import { manifestsWithPackagesReady } from './install-packages.ts'
import {
  collectDecisions,
  decideForEachMember,
  type HostDecision,
  mergeResults,
  ruleResult,
  withWaits,
} from '../actions/rule-results.ts'

type File = StepParams<'manifests.set'>['files'][number]
type ManifestStatus = HostFacts['manifests'][string]

const EMPTY_DIGEST = textDigest(EMPTY_MANIFEST)

/** A manifest file to write now, and its status as reported by a server that already has it. */
type DueFile = { readonly file: File; readonly status: ManifestStatus | undefined }

const fileOf = ({ name, sha256, chart, secrets }: AddonManifest): File => ({
  name,
  sha256,
  ...(chart === undefined ? {} : { chart }),
  ...(secrets === undefined ? {} : { secrets: [...secrets] }),
})

/** All servers see the same objects, so one server's status for a file applies to every server that has it. */
const statusOf = (servers: readonly Member[], name: string, sha256: string): ManifestStatus | undefined => {
  const status = servers.flatMap(({ own: { manifests } }) => {
    const one = manifests[name]
    return one?.sha256 === sha256 ? [one] : []
  })
  return status.find(({ ready }) => ready) ?? status[0]
}

/**
 * Returns the manifests up to and including the first that isn't ready, so that each is applied only once all
 * earlier ones are ready.
 */
const nextWanted = (
  input: PlannerInput,
  servers: readonly Member[],
  wanted: readonly AddonManifest[],
): readonly DueFile[] => {
  const all = wanted.map((manifest): DueFile => {
    const status = statusOf(servers, manifest.name, manifest.sha256)
    // The volumes are restored after this run, so waiting for their pods would never end.
    const isExcused = input.awaitsVolumeRestore === true && !manifest.isEarly && status?.applied === true
    return { file: fileOf(manifest), status: isExcused ? { ...status, ready: true } : status }
  })
  const firstNotReady = all.findIndex(({ status }) => status?.ready !== true)
  return firstNotReady === -1 ? all : all.slice(0, firstNotReady + 1)
}

const isPrerequisiteOf = (name: string, other: string): boolean =>
  PREREQUISITE_SUFFIXES.some((suffix) => name === `${other}${suffix}`)

/** True if manifest `name` depends on manifest `other`, and so must be removed first. */
const dependsOn = (name: string, other: string): boolean =>
  isPrerequisiteOf(other, name) || (name.startsWith(`${other}-`) && !isPrerequisiteOf(name, other))

const isKept = ({ resolved }: PlannerInput, name: string): boolean =>
  resolved.keptManifests?.includes(name) === true

/** Splits the servers' files that are no longer wanted by whether their objects are to stay. */
const unwantedFiles = (
  input: PlannerInput,
  servers: readonly Member[],
): Readonly<Record<'handedOver' | 'removed', readonly string[]>> => {
  const wanted = new Set(desiredManifests(input).map(({ name }) => name))
  const present = new Set(servers.flatMap(({ own }) => Object.keys(own.manifests)))
  const unwanted = [...present].filter((name) => !wanted.has(name) && !isKept(input, name)).toSorted()
  const isHandedOver = (name: string): boolean =>
    handedOverAddonsOf(input.spec).some((addon) => isFileOf(addon, name))
  return {
    handedOver: unwanted.filter(isHandedOver),
    removed: unwanted.filter((name) => !isHandedOver(name)),
  }
}

/**
 * Returns the next change for each manifest of a removed add-on. k3s leaves a deleted manifest's objects in
 * place, so the file is emptied first, and deleted once they are gone.
 */
const nextRemovals = (servers: readonly Member[], removed: readonly string[]): readonly DueFile[] =>
  removed
    .filter((name) => !removed.some((other) => dependsOn(other, name)))
    .map((name) => {
      const status = statusOf(servers, name, EMPTY_DIGEST)
      return { file: { name, sha256: status?.ready === true ? null : EMPTY_DIGEST }, status }
    })

/** Deletes a file without emptying it, which keeps its objects. */
const deleteFileOnly = (name: string): DueFile => ({ file: { name, sha256: null }, status: undefined })

/**
 * Returns the files that differ on a server. A file that is being removed isn't created on a server that
 * lacks it.
 */
const filesToWrite = ({ own: { manifests } }: Member, due: readonly DueFile[]): File[] =>
  due.flatMap(({ file }) => {
    const has = manifests[file.name]
    const isGone = has === undefined && (file.sha256 === null || file.sha256 === EMPTY_DIGEST)
    return isGone || has?.sha256 === file.sha256 ? [] : [file]
  })

type ReasonBuilder = (args: { readonly host: string; readonly names: string }) => Message

const setFiles = (
  input: PlannerInput,
  server: Member,
  of: { due: readonly DueFile[]; why: ReasonBuilder },
): HostDecision => {
  const { files, ...secrets } = nextStepFiles(input, filesToWrite(server, of.due))
  if (files.length === 0) return null
  const args = { host: server.name, names: files.map(({ name }) => name).join(', ') }
  const isChanged = files.some(({ name }) => server.own.manifests[name]?.changed === true)
  const why = isChanged ? createMessage('why.manifests.changed', args) : of.why(args)
  return makeAction(['manifests.set', server.id], { cluster: input.spec.cluster, files, ...secrets }, why)
}

const whyWanted: ReasonBuilder = (args) => createMessage('why.manifests', args)
const whyLeaving: ReasonBuilder = ({ names }) => createMessage('why.manifests.leaving', { names })
const whyHandedOver: ReasonBuilder = ({ names }) => createMessage('why.manifests.handed-over', { names })

/** Waits for the first file that isn't ready, which also blocks the files after it. */
const awaitFirst = (input: PlannerInput, servers: readonly Member[], due: readonly DueFile[]): RuleResult => {
  const firstNotReady = due.find(({ file, status }) => file.sha256 !== null && status?.ready === false)
  if (firstNotReady === undefined) return { kind: 'done' }
  const { file, status } = firstNotReady
  const manifest = desiredManifests(input).find(({ name }) => name === file.name)
  const pending = {
    name: file.name,
    addon: manifest?.addon,
    said: status?.said ?? null,
    isLeaving: manifest === undefined,
  }
  return (
    (manifest && recoverChart(input, servers, manifest)) ??
    ruleResult([], [waitForManifest(input, servers, pending)])
  )
}

/** Emptying the manifest of a chart that refuses to be uninstalled would leave its release stuck. */
const isLocked = (servers: readonly Member[], { file }: DueFile): boolean =>
  servers.every(({ own }) => own.manifests[file.name]?.sha256 !== EMPTY_DIGEST) &&
  servers.some(({ own }) => own.manifests[file.name]?.chart?.locked === true)

const awaitUnlock = (input: PlannerInput, servers: readonly Member[], { file: { name } }: DueFile): Wait => ({
  ...waitForManifest(input, servers, { name, said: null, isLeaving: true }),
  reason: createMessage('wait.chart.locked'),
  endsWhen: createMessage('wait.chart.locked.ends'),
})

const isUp = (server: Member): boolean => isRunningCurrentConfig(server) && server.own.k3s?.state === 'active'

/** Gives the servers that are starting the changes that they have missed, before k3s applies their old files. */
const catchUp = (
  input: PlannerInput,
  servers: readonly Member[],
  starting: readonly Member[],
): RuleResult => {
  const running = servers.filter((server) => isReachable(input, server) && isUp(server))
  const begun = desiredManifests(input).filter(
    ({ name, sha256 }) => statusOf(running, name, sha256) !== undefined,
  )
  return decideForEachMember(input, starting, (server) => {
    const due = begun
      .filter(({ name }) => name in server.own.manifests)
      .map((manifest): DueFile => ({ file: fileOf(manifest), status: undefined }))
    return setFiles(input, server, { due, why: whyWanted })
  })
}

/**
 * Returns what must happen before the first server replaces or empties a file. k3s applies all of a server's
 * files when it starts, so one that is offline would undo the change: it would downgrade a chart, or delete
 * new objects. Upkeep can't wait, because it may be what brings that server back.
 */
const prepareChange = (
  input: PlannerInput,
  servers: readonly Member[],
  { file, status }: DueFile,
): RuleResult => {
  const holders = servers.filter(({ own }) => file.name in own.manifests)
  if (file.sha256 === null || status !== undefined) return { kind: 'done' }
  const offline = collectDecisions(holders.map((server) => waitIfUnreachable(input, server)))
  if (offline.kind !== 'done' && input.resolved.upkeep === undefined) return offline
  const manifest = desiredManifests(input).find(({ name }) => name === file.name)
  return manifest === undefined ? { kind: 'done' } : keepClaims(input, holders, manifest)
}

const decide = (input: PlannerInput): RuleResult => {
  const servers = remainingMembersOf(input, 'server')
  if (!isApiUp(input) || needsEtcdMigration(input)) return { kind: 'done' }
  const starting = servers.filter((server) => isReachable(input, server) && !isUp(server))
  if (starting.length > 0) return catchUp(input, servers, starting)
  const held = addonsWithPendingUpdate(
    input,
    servers.map(({ own }) => own.manifests),
  )
  const wanted = desiredManifests(input).filter(
    ({ addon, name }) => !held.includes(addon) && !isKept(input, name),
  )
  const rollback = followRollbacks(input, servers, wanted)
  if (rollback !== null) return rollback
  const { handedOver, removed } = unwantedFiles(input, servers)
  const handingOver = { due: handedOver.map(deleteFileOnly), why: whyHandedOver }
  const unwanted = nextRemovals(servers, removed)
  const locked = unwanted.filter((one) => isLocked(servers, one))
  const leaving = { due: unwanted.filter((one) => !locked.includes(one)), why: whyLeaving }
  const installing = {
    due: nextWanted(input, servers, manifestsWithPackagesReady(input, wanted)),
    why: whyWanted,
  }
  const results = [handingOver, leaving, installing].flatMap(({ due, why }) => {
    const preparations = due.map((one) => prepareChange(input, servers, one))
    const prepared = due.filter((_, at) => preparations[at]?.kind === 'done')
    const writes = decideForEachMember(input, servers, (server) =>
      setFiles(input, server, { due: prepared, why }),
    )
    return [...preparations, writes]
  })
  const unlocks = locked.map((one) => awaitUnlock(input, servers, one))
  const result = withWaits(mergeResults(results), unlocks)
  return result.kind === 'done' ? awaitFirst(input, servers, [...leaving.due, ...installing.due]) : result
}

/**
 * Writes the same add-on manifests to all servers, one add-on at a time. An add-on that isn't ready delays
 * later add-ons and the plan's completion, but no other work.
 */
export const setManifests: Rule = { independent: true, decide }

/** Writes the manifests that must exist before k3s first starts. */
export const setEarlyManifests: Rule = {
  independent: true,
  decide: (input) => {
    const early = desiredManifests(input)
      .filter(({ isEarly }) => isEarly)
      .map((manifest): DueFile => ({ file: fileOf(manifest), status: undefined }))
    const waiting =
      early.length === 0
        ? []
        : remainingMembersOf(input, 'server').filter((server) => !isRunningCurrentConfig(server))
    return decideForEachMember(input, waiting, (server) =>
      hasDesiredConfig(input, server) ? setFiles(input, server, { due: early, why: whyWanted }) : null,
    )
  },
}
