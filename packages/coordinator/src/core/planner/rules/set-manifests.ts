import {
  EMPTY_MANIFEST,
  type HostFacts,
  type PlanInput,
  type Rule,
  type RuleResult,
  type Said,
  say,
  type StepParams,
  textDigest,
  type Wait,
} from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { hasConfig, isRunning } from '../actions/prepared.ts'
import { type Manifest, wantedManifests } from '../addons/index.ts'
import { isApiUp } from '../servers/api-up.ts'
import { isToGrow } from '../servers/datastore.ts'
import { isReachable } from '../servers/facts.ts'
import { type Member, stayersOf } from '../servers/members.ts'
import { waitManifest } from '../waits/wait-manifest.ts'
import { withPackages } from './install-packages.ts'
import { type HostDecision, perMember } from './per-member.ts'
import { ruleResult } from './rule-result.ts'

type File = StepParams<'manifests.set'>['files'][number]
type Told = HostFacts['manifests'][string]

const EMPTY = textDigest(EMPTY_MANIFEST)

/** A manifest file that is due, and its status as reported by a server that already has it. */
type Due = { readonly file: File; readonly told: Told | undefined }

/**
 * All servers see the same objects, so one server's status for a file applies to every server that has it.
 */
const toldOf = (servers: readonly Member[], name: string, sha256: string): Told | undefined => {
  const told = servers.flatMap(({ own: { manifests } }) => {
    const one = manifests[name]
    return one?.sha256 === sha256 ? [one] : []
  })
  return told.find(({ ready }) => ready) ?? told[0]
}

/** Manifests are applied in order, each once all earlier ones are ready. */
const nextWanted = (servers: readonly Member[], wanted: readonly Manifest[]): readonly Due[] => {
  const all = wanted.map(({ name, sha256, chart }): Due => ({
    file: { name, sha256, ...(chart === undefined ? {} : { chart }) },
    told: toldOf(servers, name, sha256),
  }))
  const late = all.findIndex(({ told }) => told?.ready !== true)
  return late === -1 ? all : all.slice(0, late + 1)
}

/** True if one file depends on the other. The dependent file is removed first. */
const needs = (name: string, other: string): boolean =>
  other === `${name}-crds` || (name.startsWith(`${other}-`) && name !== `${other}-crds`)

/**
 * k3s ignores a deleted manifest. So the file is emptied first, and removed once all its objects are gone.
 */
const nextUnwanted = (servers: readonly Member[], wanted: readonly Manifest[]): readonly Due[] => {
  const names = new Set(servers.flatMap(({ own }) => Object.keys(own.manifests)))
  const left = [...names].filter((name) => wanted.every((one) => one.name !== name)).toSorted()
  return left
    .filter((name) => !left.some((other) => needs(other, name)))
    .map((name) => {
      const told = toldOf(servers, name, EMPTY)
      return { file: { name, sha256: told?.ready === true ? null : EMPTY }, told }
    })
}

/**
 * Returns the files that differ on a server. A file that is being removed isn't created on a server that
 * lacks it.
 */
const differing = ({ own: { manifests } }: Member, due: readonly Due[]): File[] =>
  due.flatMap(({ file }) => {
    const has = manifests[file.name]
    const isGone = has === undefined && (file.sha256 === null || file.sha256 === EMPTY)
    return isGone || has?.sha256 === file.sha256 ? [] : [file]
  })

type Why = (about: { readonly host: string; readonly names: string }) => Said

const setFiles = (input: PlanInput, server: Member, of: { due: readonly Due[]; why: Why }): HostDecision => {
  const files = differing(server, of.due)
  if (files.length === 0) return null
  const about = { host: server.name, names: files.map(({ name }) => name).join(', ') }
  const isChanged = files.some(({ name }) => server.own.manifests[name]?.changed === true)
  const why = isChanged ? say('why.manifests.changed', about) : of.why(about)
  return {
    action: makeAction(['manifests.set', server.id], { cluster: input.spec.cluster, files }, why),
  }
}

const whyWanted: Why = (about) => say('why.manifests', about)
const whyLeaving: Why = ({ names }) => say('why.manifests.leaving', { names })

/** Waits for the first file that isn't ready, which also blocks the files after it. */
const awaitFirst = (servers: readonly Member[], due: readonly Due[]): readonly Wait[] => {
  const late = due.find(({ file, told }) => file.sha256 !== null && told?.ready === false)
  if (late === undefined) return []
  const { file, told } = late
  const isLeaving = file.sha256 === EMPTY
  return [waitManifest(servers, { name: file.name, said: told?.said ?? null, isLeaving })]
}

const isUp = (server: Member): boolean => isRunning(server) && server.own.k3s?.state === 'active'

const decide = (input: PlanInput): RuleResult => {
  const servers = stayersOf(input, 'server')
  const isTime = isApiUp(input) && !isToGrow(input)
  if (!isTime || servers.some((server) => isReachable(input, server) && !isUp(server)))
    return { kind: 'done' }
  const wanted = wantedManifests(input)
  const leaving = { due: nextUnwanted(servers, wanted), why: whyLeaving }
  const coming = { due: nextWanted(servers, withPackages(input, wanted)), why: whyWanted }
  const results = [leaving, coming].map((of) =>
    perMember(input, servers, (server) => setFiles(input, server, of)),
  )
  const actions = results.flatMap((result) => (result.kind === 'act' ? result.actions : []))
  const waits = results.flatMap((result) => (result.kind === 'done' ? [] : result.waits))
  return actions.length + waits.length > 0
    ? ruleResult(actions, waits)
    : ruleResult([], awaitFirst(servers, [...leaving.due, ...coming.due]))
}

/**
 * Writes the same add-on manifests to all servers, one add-on at a time. An add-on that isn't ready blocks
 * only the later add-ons and the end of the run.
 */
export const setManifests: Rule = { independent: true, decide }

/** Writes the manifests that must exist before k3s first starts. */
export const setEarlyManifests: Rule = {
  independent: true,
  decide: (input) => {
    const early = wantedManifests(input)
      .filter(({ isEarly }) => isEarly)
      .map(({ name, sha256 }): Due => ({ file: { name, sha256 }, told: undefined }))
    const waiting =
      early.length === 0 ? [] : stayersOf(input, 'server').filter((server) => !isRunning(server))
    return perMember(input, waiting, (server) =>
      hasConfig(input, server) ? setFiles(input, server, { due: early, why: whyWanted }) : null,
    )
  },
}
