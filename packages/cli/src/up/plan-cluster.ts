import { writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import {
  cidrStringsOverlap,
  type ClusterSpec,
  formatNameList,
  K3sVersionSchema,
  type PlanResponse,
} from '@drover/protocol'
import { withRoles } from '@drover/protocol/spec'
import { isPublicAddress } from '@drover/protocol/summary'
import { type Document, isMap, isSeq, parseDocument } from 'yaml'
import {
  hasAdoptionObstacle,
  splitAdoptedSpec,
  type SplitSpec,
  writeFilesBeside,
  writeSchemaBeside,
} from '../actions/write-spec.ts'
import { CliError, fileErrorText } from '../cli-error.ts'
import { readManifestFiles, specBodyOf } from '../input/read-manifests.ts'
import type { Io } from '../io.ts'
import type { SshHost } from './check-hosts.ts'
import { ipOf, nodeNetworkOf } from './choose-addresses.ts'
import { isGrowing, type Target } from './choose-cluster.ts'
import type { EnrolledHost } from './enrol-hosts.ts'
import type { K3sFile } from './k3s-files.ts'
import { planWithDefaultVersion } from './k3s-version.ts'
import type { UpOptions } from './options.ts'
import type { Protection } from './protection-types.ts'
import { defaultServerCount, editedText, renderSpec, withOptOuts, withSpecChange } from './spec-text.ts'
import { fetchCluster } from '../queries/resources.ts'
import { readTextFile } from '../input/read-text.ts'
import { rewriteFile } from '../replace-file.ts'

/** Lists the image archives of each architecture for which the spec has none. */
const addImages = (doc: Document, files: readonly K3sFile[]): void => {
  for (const [arch, images] of Map.groupBy(
    files.filter(({ kind }) => kind === 'images'),
    (file) => file.arch,
  ))
    if (!isSeq(doc.getIn(['k3s', 'images', arch])))
      doc.setIn(['k3s', 'images', arch], doc.createNode(images.map(({ name, sha256 }) => ({ name, sha256 }))))
}

/**
 * Makes an existing spec install the given files, as when `drover up` is repeated with them after a failed
 * download. It never changes a release that the spec names, nor the channel of a cluster that is approved.
 */
export const withK3sFiles = (text: string, files: readonly K3sFile[], isApproved: boolean): string => {
  const binary = files.find(({ kind }) => kind === 'k3s')
  // The failsafe schema leaves each value as it is written: 1.30 would become 1.3.
  const doc = parseDocument(text, { schema: 'failsafe' })
  if (binary === undefined || doc.errors.length > 0 || !isMap(doc.get('k3s'))) return text
  const version = doc.getIn(['k3s', 'version'])
  const origin = doc.getIn(['k3s', 'origin']) ?? 'release'
  const isFixed = isApproved || K3sVersionSchema.safeParse(version).success
  if (origin !== 'release' || (isFixed && version !== binary.version)) return text
  doc.setIn(['k3s', 'version'], binary.version)
  doc.setIn(['k3s', 'origin'], 'cache')
  addImages(doc, files)
  return editedText(doc, text)
}

export type ClusterInputs = {
  readonly target: Target
  readonly hosts: readonly EnrolledHost[]
  readonly files: readonly K3sFile[]
  readonly options: UpOptions
  readonly protection: Protection
  /** True if every host has sent its first inventory a moment ago. */
  readonly isJustEnrolled?: boolean | undefined
  /** The URL at which the hosts reach the coordinator. */
  readonly coordinatorUrl: string
  /** Returns the text with the new addresses that its plan names, or null if it names none. */
  readonly withNewAddresses: (text: string, plan: PlanResponse) => Promise<string | null>
}

/** The names and addresses, other than its node address, at which this machine may reach a server. */
const tlsSansOf = ({ hostname, facts }: SshHost, nodeNetwork: string | null): readonly string[] => {
  const usual = ipOf(facts.addresses[0] ?? '')
  // The name that ssh uses may be the only one that works, as behind NAT.
  const all = [hostname ?? '', ...(isPublicAddress(usual) ? [usual] : [])]
  const isNodeAddress = (name: string): boolean =>
    nodeNetwork === null ? name === usual : cidrStringsOverlap(`${name}/32`, nodeNetwork)
  return all.filter((name) => /^[a-z\d.:-]+$/.test(name) && !isNodeAddress(name))
}

const newSpec = (inputs: ClusterInputs, version: string): string => {
  const { target, hosts, files, options, coordinatorUrl, protection } = inputs
  const count = options.servers ?? defaultServerCount(hosts.length)
  const names = hosts.map(({ host }) => host.name)
  const machines = hosts.map(({ ssh }) => ssh)
  const nodeNetwork = protection.nodeNetwork ?? nodeNetworkOf(machines, coordinatorUrl)
  return renderSpec({
    cluster: target.name,
    version,
    servers: names.slice(0, count),
    agents: names.slice(count),
    files,
    nodeNetwork,
    options,
    hasFirewall: protection.hasFirewall,
    tlsSans: [...new Set(machines.slice(0, count).flatMap((host) => tlsSansOf(host, nodeNetwork)))],
  })
}

/** Returns the spec of the running cluster, and the files that it names. */
const adoptionSpec = async (io: Io, { target: { name, file }, hosts }: ClusterInputs): Promise<SplitSpec> => {
  const from = hosts.map(({ host }) => host.name)
  const { spec } = await io.client().call('cluster.adopt', { params: { name }, body: { from } })
  return splitAdoptedSpec(spec, file)
}

const writeSpec = async (io: Io, { file, written }: Target, text: string): Promise<void> => {
  if (text === written) return
  try {
    if (written === null) writeFileSync(file, text, { flag: 'wx' })
    else rewriteFile(file, text)
  } catch (error) {
    throw new CliError(1, `can't write the spec ${file}: ${fileErrorText(error)}`, {
      remedy:
        'The hosts stay enrolled. Make the file writable, or name another with --file, and run the command again.',
    })
  }
  if (written === null) await writeSchemaBeside(io, file)
  io.out(written === null ? `Wrote the spec to ${file}.\n` : `Updated the spec in ${file}.\n`)
}

const filesOf = ({ file, written, approved }: Target, text: string) =>
  written === null ? (approved?.files ?? {}) : readManifestFiles(text, dirname(file))

const requestPlan = (
  io: Io,
  { target, options, isJustEnrolled }: ClusterInputs,
  draft: { text: string; isDryRun: boolean; files?: SplitSpec['files'] | undefined },
) => {
  const { name, written, approved } = target
  const files = draft.files ?? filesOf(target, draft.text)
  const isAdoption = options.adopt === true && approved === null
  const base = written === null ? approved?.revision : undefined
  return io.client().call('cluster.forecast', {
    params: { name },
    query: {
      base,
      ...(isAdoption && { adopt: 'yes' }),
      ...(draft.isDryRun && { dryRun: 'yes' }),
      ...(isJustEnrolled === true && { justEnrolled: 'yes' }),
    },
    body: specBodyOf(draft.text, files),
  })
}

/** Adds the free hosts that an existing spec doesn't select, as agents. The planner knows which those are. */
const withAllHosts = async (io: Io, inputs: ClusterInputs, text: string): Promise<string> => {
  const free = inputs.hosts.filter(({ host }) => host.cluster === null).map(({ host }) => host.name)
  if (free.length === 0) return text
  const { roles, findings } = await requestPlan(io, inputs, { text, isDryRun: true })
  const missing = free.filter((name) => !roles.some(({ host }) => host === name))
  if (missing.length === 0 || findings.some(({ level }) => level === 'fatal')) return text
  const edited = withSpecChange({ text, files: filesOf(inputs.target, text) }, (spec) =>
    withRoles(spec, { toAgents: missing }),
  )
  if (edited !== null) return edited
  throw new CliError(1, `${inputs.target.file} doesn't include ${formatNameList(missing)}`, {
    remedy: 'The hosts stay enrolled. List them under agents.names in that file, and run the command again.',
  })
}

/** The hosts that the user named become servers first, and then the cluster's agents. */
const withMoreServers = async (io: Io, { target, hosts, options }: ClusterInputs, text: string) => {
  const { servers: count } = options
  if (count === undefined || !isGrowing(target, options)) return text
  const { members } = await fetchCluster(io, target.name)
  const named = hosts.map(({ host }) => host.name)
  const agents = members.filter(({ online }) => online).map(({ host }) => host)
  const grow = (spec: ClusterSpec): ClusterSpec => {
    const { servers } = spec
    if (servers.names === undefined) return { ...spec, servers: { ...servers, count } }
    const chosen = [...new Set([...servers.names, ...named, ...agents])].slice(0, count)
    return withRoles(spec, { toServers: chosen.toSorted() })
  }
  const edited = withSpecChange({ text, files: filesOf(target, text) }, grow)
  if (edited !== null) return edited
  throw new CliError(1, `can't add the servers to ${target.file}`, {
    remedy: `The hosts stay enrolled. Give it ${String(count)} servers yourself, and run the command again.`,
  })
}

const planAdoption = async (io: Io, inputs: ClusterInputs): Promise<PlanResponse> => {
  const { text, files } = await adoptionSpec(io, inputs)
  const plan = await requestPlan(io, inputs, { text, files, isDryRun: false })
  if (hasAdoptionObstacle(plan)) return plan
  writeFilesBeside(inputs.target.file, files)
  await writeSpec(io, inputs.target, text)
  return plan
}

type PlannedSpec = { readonly text: string; readonly plan: PlanResponse }

const planNewSpec = (io: Io, inputs: ClusterInputs): Promise<PlannedSpec> => {
  const planWith = async (version: string, { isDryRun } = { isDryRun: false }): Promise<PlannedSpec> => {
    const text = newSpec(inputs, version)
    return { text, plan: await requestPlan(io, inputs, { text, isDryRun }) }
  }
  const { k3sVersion } = inputs.options
  return k3sVersion === undefined ? planWithDefaultVersion(planWith) : planWith(k3sVersion)
}

const planExistingSpec = async (io: Io, inputs: ClusterInputs, existing: string): Promise<PlannedSpec> => {
  const { stated } = inputs.target
  const optedOut = stated === null ? existing : withOptOuts(existing, stated, inputs.options)
  const withFiles = withK3sFiles(optedOut, inputs.files, inputs.target.approved !== null)
  const planWith = async (text: string): Promise<PlannedSpec> => ({
    text,
    plan: await requestPlan(io, inputs, { text, isDryRun: false }),
  })
  const grown = await withMoreServers(io, inputs, withFiles)
  const first = await planWith(await withAllHosts(io, inputs, grown))
  const moved = await inputs.withNewAddresses(first.text, first.plan)
  return moved === null ? first : planWith(await withAllHosts(io, inputs, moved))
}

/** Writes or extends the spec, and plans it. A spec that the coordinator rejects isn't written. */
export const planCluster = async (io: Io, inputs: ClusterInputs): Promise<PlanResponse> => {
  const { target, options } = inputs
  const existing = target.written ?? target.approved?.text
  if (existing === undefined && options.adopt === true) return planAdoption(io, inputs)
  const { text, plan } =
    existing === undefined ? await planNewSpec(io, inputs) : await planExistingSpec(io, inputs, existing)
  await writeSpec(io, target, text)
  return plan
}

/** Plans the spec that `planCluster` has left in the file. */
export const planAgain = (io: Io, inputs: ClusterInputs): Promise<PlanResponse> =>
  requestPlan(
    io,
    { ...inputs, isJustEnrolled: false },
    { text: readTextFile(inputs.target.file), isDryRun: false },
  )
