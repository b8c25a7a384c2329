// Findings about the spec's files, and about files that the spec refers to but doesn't deliver.
import {
  createMessage,
  type Finding,
  type Message,
  type MessageCode,
  type PlannerInput,
} from '@drover/protocol'
import {
  fileDestinationError,
  filesNamedBy,
  type FoundFiles,
  K3S_CONFIG_FOLDER,
  type NamedFile,
  registriesPathOf,
  SECRET_OPTIONS_PATH,
  standardPathOf,
} from '@drover/protocol/files'
import { filesNamedByRegistries } from '@drover/protocol/spec'
import { adoptedFilesOf } from '../desired-state/adopted-files.ts'
import { type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { hasDesiredConfig, isRunningCurrentConfig, optionsOfHost } from '../desired-state/host-status.ts'
import { fileOrdersFor, hostFiles } from '../desired-state/spec-files.ts'
import { finding } from '../finding.ts'
import { formatFirst, idsOf, namesOf } from '../cluster-state/names.ts'

/** A finding about one host. Equal findings are merged into one, whose `hosts` argument lists their hosts. */
type HostIssue = {
  readonly level: Finding['level']
  readonly code: MessageCode
  readonly args: Message['args']
}

/** Returns the k3s files that a host has reported, or undefined if its Drover agent doesn't report them. */
const foundOn = ({ measured }: Member): FoundFiles | undefined => measured?.value.traits?.k3sFiles

const isWrittenByDrover = ({ own }: Member, path: string): boolean => own.config?.files?.[path] !== undefined

const linkOnTheWay = (member: Member, path: string): string | undefined =>
  Object.entries(foundOn(member)?.files ?? {}).find(
    ([name, { link }]) => link === true && `${path}/`.startsWith(`${name}/`),
  )?.[0]

const isReportedMissing = (member: Member, path: string): boolean => {
  const found = foundOn(member)
  return (
    found?.folders.some((folder) => path.startsWith(`${folder}/`)) === true &&
    found.files[path] === undefined &&
    linkOnTheWay(member, path) === undefined
  )
}

const fixFor = (input: PlannerInput, member: Member, { option, path }: NamedFile): string => {
  const name = path.slice(path.lastIndexOf('/') + 1)
  const isAllowed = fileDestinationError(path, optionsOfHost(input, member)) === undefined
  const to = isAllowed ? path : `${K3S_CONFIG_FOLDER}/${name}`
  const hosts = /^(?:kube-(?:apiserver|controller|scheduler|cloud)|etcd)/.test(option)
    ? ', hosts: servers'
    : ''
  const entry = `add this to the spec: files: [{ path: ${to}, from: ${name}${hosts} }]`
  return isAllowed ? entry : `change that path to ${to}, and ${entry}`
}

/** Files that come with the operating system. */
const SYSTEM_FILE = /^\/(?:run|dev|usr|etc\/(?:ssl|pki))\/|^\/etc\/resolv\.conf$/

/** The files that a host's settings refer to, and that the spec doesn't give it. */
export const undeliveredFilesOf = (input: PlannerInput, member: Member): readonly NamedFile[] => {
  const options = optionsOfHost(input, member)
  const named = [...filesNamedBy(options), ...filesNamedByRegistries(input.spec)]
  const delivered = named.length === 0 ? [] : hostFiles(input, member.id).map(({ path }) => path)
  return named.filter(
    ({ path }) => !delivered.includes(standardPathOf(path, options)) && !SYSTEM_FILE.test(path),
  )
}

/** A missing file doesn't block a plan that leaves the host's k3s alone, such as one for a snapshot. */
const undeliveredIssue = (input: PlannerInput, member: Member, file: NamedFile): HostIssue => {
  const args = { ...file, fix: fixFor(input, member, file) }
  if (isWrittenByDrover(member, file.path)) return { level: 'fatal', code: 'finding.file-removed', args }
  if (!isReportedMissing(member, file.path)) return { level: 'asks', code: 'finding.file-unlisted', args }
  const isUntouched = hasDesiredConfig(input, member) && isRunningCurrentConfig(member)
  return { level: isUntouched ? 'asks' : 'fatal', code: 'finding.file-missing', args }
}

const filesToDeliver = (input: PlannerInput, member: Member) => {
  const adopted = adoptedFilesOf(input, member).map(({ path }) => path)
  return fileOrdersFor(input, member.id).filter(({ path }) => !adopted.includes(path))
}

const deliveryIssues = (input: PlannerInput, member: Member): readonly HostIssue[] =>
  filesToDeliver(input, member).flatMap(({ path, match }): readonly HostIssue[] => {
    if (isWrittenByDrover(member, path)) return []
    const link = linkOnTheWay(member, path)
    if (link !== undefined) return [{ level: 'fatal', code: 'finding.file-link', args: { link, path } }]
    const reason =
      path === SECRET_OPTIONS_PATH ? undefined : fileDestinationError(path, optionsOfHost(input, member))
    if (reason !== undefined)
      return [{ level: 'fatal', code: 'finding.file-destination', args: { path, reason } }]
    const found = foundOn(member)?.files[path]
    return found === undefined || (match !== undefined && found.match === match)
      ? []
      : [{ level: 'asks', code: 'finding.file-overwritten', args: { path } }]
  })

const MAX_NAMES = 5

const formatMembers = (members: readonly Member[]): string => formatFirst(namesOf(members), MAX_NAMES)

/** A `registries.yaml` that was written by hand doesn't reach new hosts. */
const checkHandWrittenRegistries = (input: PlannerInput, members: readonly Member[]): readonly Finding[] => {
  const path = registriesPathOf({})
  const candidates = members.filter(
    (member) =>
      foundOn(member) !== undefined &&
      !isWrittenByDrover(member, path) &&
      !hostFiles(input, member.id).some((file) => file.path === path),
  )
  const having = candidates.filter((member) => foundOn(member)?.files[path] !== undefined)
  const lacking = candidates.filter((member) => isReportedMissing(member, path))
  if (having.length === 0 || lacking.length === 0) return []
  const args = { path, hosts: formatMembers(having), without: formatMembers(lacking) }
  return [finding('asks', createMessage('finding.registries-unlisted', args), idsOf(lacking))]
}

const checkHostNames = ({ spec }: PlannerInput, members: readonly Member[]): readonly Finding[] =>
  (spec.files ?? []).flatMap(({ path, hosts }) =>
    (Array.isArray(hosts) ? hosts : [])
      .filter((name) => !members.some((member) => member.name === name))
      .map((name) => finding('asks', createMessage('finding.file-host', { path, name }), [])),
  )

/** Checks that each host will have the files that its k3s reads, and names those that get overwritten. */
export const checkFiles = (input: PlannerInput): readonly Finding[] => {
  const members = remainingMembersOf(input)
  const issues = members.flatMap((member) =>
    [
      ...undeliveredFilesOf(input, member).map((file) => undeliveredIssue(input, member, file)),
      ...deliveryIssues(input, member),
    ].map((issue) => ({ issue, member })),
  )
  const merged = [...Map.groupBy(issues, ({ issue }) => JSON.stringify(issue)).values()].flatMap((group) => {
    const hosts = group.map(({ member }) => member)
    return group
      .slice(0, 1)
      .map(({ issue: { level, code, args } }) =>
        finding(level, createMessage(code, { ...args, hosts: formatMembers(hosts) }), idsOf(hosts)),
      )
  })
  return [...merged, ...checkHostNames(input, members), ...checkHandWrittenRegistries(input, members)]
}
