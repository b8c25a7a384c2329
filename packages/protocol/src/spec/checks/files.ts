import { parseAllDocuments } from 'yaml'
import { secretFormatOf } from '../../files/content.ts'
import {
  destinationFolderOf,
  fileDestinationError,
  registriesPathOf,
  standardPathOf,
} from '../../files/destination.ts'
import { createMessage } from '../../messages/format-message.ts'
import type { Finding } from '../../planner/plan.ts'
import type { ClusterSpec } from '../../resources/cluster-spec.ts'
import type { FileSpec } from '../../resources/file-spec.ts'
import { findYamlSecretReferences } from '../../secrets/substitute.ts'
import { kubeletArgOf } from '../../k3s/kubelet.ts'
import type { SpecIssue } from '../errors/spec-error.ts'
import { k3sOptionsFor } from '../options/options.ts'
import { type FileRecipient, isFileFor, precedenceOf } from '../spec-files.ts'
import { isCheapToParse } from './file-data.ts'

const ROLES = ['server', 'agent'] as const

/**
 * Returns one recipient for each role. A host with settings or files of its own also gets one recipient for
 * each role that the host may have.
 */
export const fileRecipientsOf = (spec: ClusterSpec): readonly FileRecipient[] => {
  const listed = (spec.files ?? []).flatMap(({ hosts }) => (Array.isArray(hosts) ? hosts : []))
  const names = [undefined, ...new Set<string>([...Object.keys(spec.nodes ?? {}), ...listed])]
  return ROLES.flatMap((role) => {
    const others: readonly unknown[] = (role === 'server' ? spec.agents : spec.servers)?.names ?? []
    return names
      .filter((name) => !others.includes(name))
      .map((name) => ({ role, name, options: k3sOptionsFor(spec, role, name) }))
  })
}

/**
 * Returns why a file can't be written at its path. A path inside a `data-dir` is accepted if at least one
 * recipient has that folder, and the plan reports the hosts that don't.
 */
const destinationError = (
  { registries }: ClusterSpec,
  { path }: FileSpec,
  recipients: readonly FileRecipient[],
): string | undefined => {
  if (registries !== undefined && recipients.some(({ options }) => registriesPathOf(options) === path))
    return 'is written from the registries section: remove one of the two'
  const withFolder = recipients.filter(
    ({ options }) => destinationFolderOf(standardPathOf(path, options)) !== undefined,
  )
  return (withFolder.length > 0 ? withFolder : recipients)
    .map(({ options }) => fileDestinationError(path, options))
    .find((error) => error !== undefined)
}

const shareHosts = (a: FileSpec, b: FileSpec): boolean => {
  const ours = [a.hosts ?? 'all'].flat()
  const theirs = [b.hosts ?? 'all'].flat()
  return precedenceOf(a) === precedenceOf(b) && ours.some((one) => theirs.includes(one))
}

const conflictError = (file: FileSpec, earlier: readonly FileSpec[]): string | undefined => {
  const { path } = file
  if (earlier.some((other) => other.path === path && shareHosts(file, other)))
    return 'is listed twice for the same hosts: remove one entry, or give each its own hosts'
  const nested = earlier.find(
    (other) => other.path.startsWith(`${path}/`) || path.startsWith(`${other.path}/`),
  )
  return nested === undefined
    ? undefined
    : `conflicts with ${nested.path}, because a file can't also be a folder: rename one of them`
}

const contentError = ({ path, content }: FileSpec): string | undefined => {
  if (/[\0\uFFFD]/.test(content) || !content.isWellFormed())
    return "isn't UTF-8 text: convert it, or use the PEM form of a certificate"
  return secretFormatOf(path, content) === 'yaml' && findYamlSecretReferences(content) === null
    ? "refers to a secret, but isn't valid YAML: inside { } or [ ], put the reference in quotes"
    : undefined
}

const NO_NODE = /^(?:[^#\n]{0,200}[\s{,])?["']?registerNode["']? {0,8}: {0,8}(?:false|no|off)\b/im

/**
 * Rejects `registerNode: false` in a kubelet config file. It is the only setting in that file that
 * corresponds to a flag that Drover owns.
 */
const ownedSettingError = (
  { path, content }: FileSpec,
  recipients: readonly FileRecipient[],
): string | undefined => {
  const isForKubelet =
    path.includes('/kubelet.conf.d/') ||
    recipients.some(({ options }) => kubeletArgOf(options['kubelet-arg'], 'config') === path)
  return isForKubelet && NO_NODE.test(content)
    ? "has registerNode: false, which isn't supported, because Drover checks each host through its Node: remove it"
    : undefined
}

const sourceError = ({ from, content }: FileSpec): string | undefined => {
  if (from === undefined) return undefined
  return content === ''
    ? "names a file that wasn't sent with the spec: run drover apply -f SPEC in a folder that has it, or put the text under content"
    : "can't be combined with content: remove one of the two"
}

/** Checks where the spec's files go and what they hold. The errors never quote the content. */
export const checkFiles = (spec: ClusterSpec): readonly SpecIssue[] => {
  if (spec.files === undefined) return []
  const all = fileRecipientsOf(spec)
  return spec.files.flatMap((file, at, files) => {
    const recipients = all.filter((host) => isFileFor(file, host))
    const reasons = {
      path: destinationError(spec, file, recipients) ?? conflictError(file, files.slice(0, at)),
      from: sourceError(file),
      content: contentError(file) ?? ownedSettingError(file, recipients),
    }
    return (['path', 'from', 'content'] as const).flatMap((key) => {
      const reason = reasons[key]
      const value = key === 'content' ? undefined : file[key]
      return reason === undefined ? [] : [{ path: ['files', at, key], value, reason }]
    })
  })
}

const lineOfSyntaxError = ({ path, content }: FileSpec): number | undefined => {
  if (secretFormatOf(path, content) !== 'yaml' || !isCheapToParse(content)) return undefined
  const documents = parseAllDocuments(content, { uniqueKeys: false, prettyErrors: false, logLevel: 'silent' })
  const [error] = documents.flatMap(({ errors }) => errors)
  return error === undefined ? undefined : content.slice(0, error.pos[0]).split('\n').length
}

/** Warns about YAML files that don't parse. This is only a warning, because k3s uses a different parser. */
export const fileWarningsOf = ({ files = [] }: ClusterSpec): readonly Finding[] =>
  files.flatMap((file): readonly Finding[] => {
    const line = lineOfSyntaxError(file)
    return line === undefined
      ? []
      : [{ level: 'asks', said: createMessage('finding.file-syntax', { path: file.path, line }), on: [] }]
  })
