// What the coordinator knows about the files on a host, from the host's facts.
import {
  DROVER_LAYOUT,
  EMPTY_MANIFEST,
  FALLBACK_ROUTE,
  FIREWALL_LAYOUT,
  type HostId,
  type HostView,
  K3S_LAYOUT,
  k3sUnitFileOf,
  manifestPath,
  type PlannerInput,
  renderK3sConfig,
  sysctlEntries,
  textDigest,
  uninstallScriptOf,
  VIP_SETTINGS,
} from '@drover/protocol'
import { BIN_FOLDERS } from '@drover/protocol/systems'
import { desiredManifests } from '../planner/addons/index.ts'
import { configAfterEtcdMigration, hostConfig } from '../planner/desired-state/host-config.ts'
import { findSpecFile } from '../planner/desired-state/spec-files.ts'
import { desiredFirewall } from '../planner/firewall/ruleset.ts'
import type { Line } from './diff-lines.ts'
import { HIDDEN, hideLine, withoutSecrets } from './hide-secrets.ts'
import { dataLines, fileLines, manifestLines } from './yaml-lines.ts'

type Facts = HostView['own']

/** The host, the plan's input, and the same with each config that the host's files may have been written from. */
export type FileSources = {
  readonly host: HostId
  readonly input: PlannerInput
  readonly configs: readonly PlannerInput[]
}

/** A file's content. Equal `version`s have equal content. `lines` returns null if the content is unknown. */
export type FileContent = {
  readonly version: string
  readonly lines: (sources: FileSources) => readonly Line[] | null
}

const splitLines = (text: string): readonly string[] => text.trimEnd().split('\n')

const JOIN_SETTING = /^(?:server: "https:\/\/[\w.:[\]-]+"|cluster-init: true)$/

/** A line that no spec explains was edited by hand and may hold anything, so only its key is shown. */
const dropInLines = (text: string, { host, input, configs }: FileSources): readonly Line[] => {
  const written = new Set(
    [
      ...configs.filter(({ resolved }) => host in resolved.roles).map((config) => hostConfig(config, host)),
      ...(host === input.resolved.seed ? [configAfterEtcdMigration(input)] : []),
    ].flatMap((config) => splitLines(renderK3sConfig(config))),
  )
  return withoutSecrets(splitLines(text)).map((line) => {
    if (written.has(line.text) || JOIN_SETTING.test(line.text)) return line
    const key = /^[a-z][a-z0-9-]{0,63}\+?:(?= |$)/.exec(line.text)?.[0]
    if (key === line.text) return line
    return { ...line, show: () => (key === undefined ? hideLine(line.text) : `${key} ${HIDDEN}`) }
  })
}

const jsonLines = (text: string): readonly Line[] | null => {
  try {
    return dataLines(JSON.parse(text))
  } catch {
    return null
  }
}

const manifestFileLines = (sha256: string, { configs }: FileSources): readonly Line[] | null => {
  if (sha256 === textDigest(EMPTY_MANIFEST)) return []
  const text = configs.flatMap(desiredManifests).find((file) => file.sha256 === sha256)?.text
  // The first two lines are Drover's header, which has a digest of the rest.
  return text === undefined ? null : manifestLines(text.replace(/^.*\n.*\n/, ''))
}

const specFileLines = (sha256: string, { configs }: FileSources): readonly Line[] | null => {
  const [text] = configs.flatMap((config) => findSpecFile(config, sha256) ?? [])
  return text === undefined ? null : fileLines(text)
}

const firewallContent = ({ staged, active }: Facts['firewall']): FileContent | null => {
  const digests = staged ?? active
  if (digests === null) return null
  const lines = ({ host, configs }: FileSources): readonly Line[] | null => {
    const known = configs.flatMap((config) => desiredFirewall(config, host) ?? [])
    const rules = known.find((firewall) => firewall.rules === digests.rules)?.ruleset
    const members = known.find((firewall) => firewall.members === digests.members)?.ruleset
    if (rules === undefined || members === undefined) return null
    return dataLines({ ...rules, nodes: members.nodes, servers: members.servers })
  }
  return { version: `${digests.rules} ${digests.members}`, lines }
}

const content = (
  version: string | null | undefined,
  lines: (version: string, sources: FileSources) => readonly Line[] | null,
): FileContent | null =>
  version === null || version === undefined ? null : { version, lines: (sources) => lines(version, sources) }

const sysctlText = ({ sysctls }: Facts): string | null =>
  sysctlEntries(sysctls.kept)
    .map(([name, value]) => `${name} = ${String(value)}`)
    .join('\n') || null

const CONTENTS: Readonly<Record<string, (facts: Facts) => FileContent | null>> = {
  [K3S_LAYOUT.dropIn]: ({ config }) => content(config?.text, dropInLines),
  [DROVER_LAYOUT.schedules]: ({ schedule }) => content(schedule, jsonLines),
  [DROVER_LAYOUT.vip]: ({ vip }) => content(vip.text, jsonLines),
  [DROVER_LAYOUT.sysctlFile]: (facts) =>
    content(sysctlText(facts), (text) => withoutSecrets(splitLines(text))),
  [`table ${FIREWALL_LAYOUT.table}`]: ({ firewall }) => firewallContent(firewall),
}

/**
 * Returns the content of a file or firewall table that a step touches. Null if it doesn't exist, or if the
 * facts don't describe its content, as for tokens and binaries.
 */
export const contentOf = (facts: Facts, path: string): FileContent | null => {
  const manifest = Object.entries(facts.manifests).find(([name]) => manifestPath(name) === path)
  if (manifest !== undefined) return content(manifest[1].sha256, manifestFileLines)
  return CONTENTS[path]?.(facts) ?? content(facts.config?.files?.[path]?.sha256, specFileLines)
}

const k3sPaths = ({ k3s }: Facts): readonly string[] =>
  k3s === null
    ? []
    : [
        K3S_LAYOUT.agentToken,
        K3S_LAYOUT.killall,
        k3sUnitFileOf(k3s.role),
        uninstallScriptOf(k3s.role),
        ...(k3s.role === 'server' ? [K3S_LAYOUT.serverToken] : []),
      ]

/** Paths that exist whenever a fact is set. */
const IMPLIED_PATHS: readonly (readonly [(facts: Facts) => unknown, readonly string[]])[] = [
  [({ binary }) => binary, [K3S_LAYOUT.binary, ...K3S_LAYOUT.links, `${K3S_LAYOUT.data}/data`]],
  [({ claim }) => claim, [DROVER_LAYOUT.claim]],
  [sysctlText, [DROVER_LAYOUT.sysctlBefore]],
  [({ vip }) => vip.text, [VIP_SETTINGS.unitFile, VIP_SETTINGS.config]],
  [({ firewall }) => firewall.active, [FIREWALL_LAYOUT.unitFile, `${FIREWALL_LAYOUT.unit}.service`]],
  [({ route }) => (route === 'ours' ? route : null), [FALLBACK_ROUTE.unitFile]],
]

/** True if the facts show that a file or unit exists. */
export const hasPath = (facts: Facts, path: string): boolean =>
  hasStandardPath(facts, path.replace(`${BIN_FOLDERS[1]}/`, `${BIN_FOLDERS[0]}/`))

const hasStandardPath = (facts: Facts, path: string): boolean =>
  contentOf(facts, path) !== null ||
  k3sPaths(facts).includes(path) ||
  IMPLIED_PATHS.some(([fact, paths]) => paths.includes(path) && fact(facts) !== null) ||
  Object.keys(facts.images).some((name) => path === `${K3S_LAYOUT.images}/${name}`)
