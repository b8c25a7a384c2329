// A recovery or a retirement changes a cluster's spec and its servers, so the user's copies of both must follow.
import { existsSync } from 'node:fs'
import { type ClusterResponse, type ClusterSpec, isSameJson, shellQuote } from '@drover/protocol'
import { asCliError, CliError, fileErrorText } from '../cli-error.ts'
import { urlOf } from '../client/urls.ts'
import { everydayCommand } from '../direct/everyday-kubeconfig.ts'
import { clusterFolderOf, fleetFolderOf, readKnownServers, rememberCluster } from '../direct/known-fleet.ts'
import { readAccess } from '../direct/kubectl-access.ts'
import { updateContexts } from '../direct/update-contexts.ts'
import { readManifestFiles } from '../input/read-manifests.ts'
import { readSpec } from '../input/read-spec.ts'
import type { Io } from '../io.ts'
import { fetchCluster } from '../queries/resources.ts'
import { sanitizeText } from '../sanitize-text.ts'
import { currentProfile } from './login.ts'
import { describeSpecChange } from './spec-change.ts'
import { withSpecChange } from './spec-text.ts'
import { rewriteFile } from '../replace-file.ts'

/** Changes the files once the recovery is approved, and returns the lines to print. */
type Update = (after: ClusterResponse) => string | Promise<string>

/** A file is only replaced while it is the approved spec, so that no edit of the user's is lost. */
const prepareSpecFile = async (
  io: Io,
  before: ClusterResponse,
  named: string | undefined,
): Promise<Update> => {
  const file = named ?? `${before.name}.yaml`
  const readApproved = () => io.client().call('cluster.spec', { params: { name: before.name } })
  const readLocal = () => readSpec(io, file).catch(() => null)
  const approved = existsSync(file) ? await readApproved() : null
  return async (after) => {
    const advice = describeSpecChange(before, after)
    if (advice === '' || approved === null || (await readLocal())?.text !== approved.text) return advice
    const { text, isOriginal } = await readApproved()
    if (!isOriginal || text === approved.text) return advice
    try {
      rewriteFile(file, text)
      return `Updated the spec in ${shellQuote(file)}.\n`
    } catch (error) {
      return `Can't write ${shellQuote(file)}: ${fileErrorText(error)}.\n${advice}`
    }
  }
}

export const prepareContexts = (io: Io, old: ClusterResponse, lost: readonly string[]): Update => {
  const cluster = old.name
  const staying = old.members.map(({ host }) => host).filter((host) => !lost.includes(host))
  const profile = currentProfile(io)
  if (profile === null) return () => ''
  const fleet = fleetFolderOf(profile)
  const folder = clusterFolderOf(fleet, cluster)
  const serversOf = (response: ClusterResponse) => {
    rememberCluster(fleet, response)
    return readKnownServers(folder)
  }
  const before = serversOf(old)
  return (now) => {
    // A lost host stays a member until its run has removed it. After a reinstall, it has another name.
    const after = serversOf({
      ...now,
      members: now.members.filter(({ host, online }) => online || staying.includes(host)),
    })
    if (isSameJson(before, after)) return ''
    const access = readAccess(folder)
    const forwarder = access && urlOf('127.0.0.1', access.port)
    try {
      const paths = updateContexts({ cluster, before, after, endpoint: now.apiEndpoint, forwarder })
      return paths.map((path) => `Updated kubectl's contexts in ${shellQuote(path)}.\n`).join('')
    } catch (error) {
      return `kubectl's contexts weren't updated: ${asCliError(error).message}. To update them later: ${everydayCommand(cluster)}\n`
    }
  }
}

/** Makes a change in the user's spec file, which may have other edits. Returns the line to print. */
export const editSpecFile = async (
  io: Io,
  { cluster, file }: { readonly cluster: string; readonly file: string },
  change: (spec: ClusterSpec) => ClusterSpec,
): Promise<string> => {
  try {
    const { text, folder, cluster: own } = await readSpec(io, file)
    const edited =
      own === cluster ? withSpecChange({ text, files: readManifestFiles(text, folder) }, change) : null
    if (edited === null) throw new CliError(1, `${file} isn't a valid spec of ${cluster}`)
    if (edited === text) return ''
    rewriteFile(file, edited)
    return `Updated the spec in ${shellQuote(file)}.\n`
  } catch (error) {
    return `No spec file was updated: ${asCliError(error).message}. To get the new spec: drover get spec ${cluster}\n`
  }
}

type Loss = { readonly lost: readonly string[]; readonly file?: string | undefined }

/** Call this before the recovery is approved, and the result afterwards. That returns a text for the user. */
export const prepareLocalFiles = async (
  io: Io,
  cluster: ClusterResponse,
  { lost, file }: Loss,
): Promise<() => Promise<string>> => {
  const updateKubeconfig = prepareContexts(io, cluster, lost)
  const updateSpec = cluster.template === undefined ? await prepareSpecFile(io, cluster, file) : () => ''
  return async () => {
    const after = await fetchCluster(io, cluster.name)
    return sanitizeText(`${await updateKubeconfig(after)}${await updateSpec(after)}`)
  }
}
