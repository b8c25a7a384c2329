import { formatNameList, shellLine } from '@drover/protocol'
import {
  type HostUpdate,
  type HostUpdateState,
  isUpdatable,
  releaseDigestOf,
  releaseIdOf,
} from '@drover/protocol/agent-update'
import { formatUtcMinute, pluralize } from '@drover/protocol/summary'
import { renderTable } from '../render/text/columns.ts'
import { sanitizeLine } from '../sanitize-text.ts'
import type { ChosenReleases } from './choose-releases.ts'

const MAX_ADDRESSES = 8

/** Running the join command again installs the coordinator's Drover agent, and pins the key. */
const rejoinStep = (hosts: readonly HostUpdate[]): string => {
  const destinations = hosts.slice(0, MAX_ADDRESSES).map(({ address, name }) => `root@${address ?? name}`)
  const more = hosts.length > MAX_ADDRESSES ? ', and likewise for the others (-o json lists them)' : ''
  return `run what drover join-command prints on each, or over ssh: ${shellLine(['drover', 'add', 'host', ...destinations])}${more}`
}

type Obstacle = {
  readonly cause: (host: HostUpdate) => string
  readonly nextStep: (hosts: readonly HostUpdate[]) => string
}

const OBSTACLES: Partial<Record<HostUpdateState, Obstacle>> = {
  'too-old': { cause: () => "a Drover agent older than 0.8.0 can't update itself", nextStep: rejoinStep },
  'no-key': { cause: () => 'no release key is pinned, so self-update is off', nextStep: rejoinStep },
  'other-key': {
    cause: ({ key }) => `another release key is pinned, ${key ?? ''}`,
    nextStep: (hosts) => `set DROVER_RELEASE_KEY_FILE to that key's file, or pin yours: ${rejoinStep(hosts)}`,
  },
  'other-arch': {
    cause: ({ arch }) => `the coordinator has no Drover agent for ${arch ?? ''}`,
    nextStep: () => 'install a release for both architectures on the coordinator',
  },
  newer: {
    cause: ({ version }) => `${version} is newer than the coordinator's, and hosts refuse an older release`,
    nextStep: () =>
      'upgrade the coordinator. To downgrade a host instead, run what drover join-command prints on it',
  },
  denied: {
    cause: ({ detail }) => `the host forbids it: ${detail ?? ''}`,
    nextStep: () => 'change that on the host, then run drover upgrade agents',
  },
}

export const isBlocked = ({ state }: HostUpdate): boolean => state in OBSTACLES

/** Adds `nextStep` to a host: what the user must do if the host can't update itself, and otherwise null. */
export const withNextStep = (host: HostUpdate): HostUpdate & { readonly nextStep: string | null } => ({
  ...host,
  nextStep: OBSTACLES[host.state]?.nextStep([host]) ?? null,
})

const namesOf = (hosts: readonly HostUpdate[]): string => formatNameList(hosts.map(({ name }) => name))

const LABELS: Partial<Record<HostUpdateState, string>> = {
  current: 'up to date',
  ready: 'update',
  updating: 'being updated',
  offline: 'offline',
  failed: 'try again',
}

const hostTable = (hosts: readonly HostUpdate[]): string => {
  const rowOf = ({ release, version, state }: HostUpdate) => [
    sanitizeLine(release ?? version),
    LABELS[state] ?? "can't update",
  ]
  const groups = Map.groupBy(hosts, (host) => rowOf(host).join())
  const rows = [...groups.values()].flatMap((group) =>
    group.slice(0, 1).map((first) => [...rowOf(first), `${String(group.length)}: ${namesOf(group)}`]),
  )
  return renderTable(['INSTALLED', 'ACTION', 'HOSTS'], rows)
}

const obstacleLines = (hosts: readonly HostUpdate[]): readonly string[] =>
  [...Map.groupBy(hosts.filter(isBlocked), (host) => OBSTACLES[host.state]?.cause(host))].flatMap(
    ([cause = '', group]) => [
      `${namesOf(group)}: ${cause}.`,
      `  Next: ${OBSTACLES[group[0]?.state ?? 'current']?.nextStep(group) ?? ''}`,
    ],
  )

/**
 * Warns about up-to-date hosts that haven't pinned the release key. Otherwise the user would find out only at
 * the next release.
 */
const unpinnedLines = (hosts: readonly HostUpdate[], keys: readonly string[]): readonly string[] => {
  const unpinned = hosts.filter(({ state, key }) => state === 'current' && !keys.includes(key ?? ''))
  return unpinned.length === 0 || keys.length === 0
    ? []
    : [
        `${namesOf(unpinned)}: up to date, but your release key isn't pinned, so self-update won't work.`,
        `  Next: ${rejoinStep(unpinned)}`,
      ]
}

/** Lists what happens to each host. `keys` are the operator's release key and its predecessors. */
export const renderHosts = (hosts: readonly HostUpdate[], keys: readonly string[]): string => {
  if (hosts.length === 0) return 'There are no hosts to update.\n'
  const failures = hosts
    .filter(({ state }) => state === 'failed')
    .slice(0, MAX_ADDRESSES)
    .map(({ name, detail }) => `${name}: its last update failed: ${detail ?? ''}`)
  const notes = [...failures, ...obstacleLines(hosts), ...unpinnedLines(hosts, keys)].map(sanitizeLine)
  return `${hostTable(hosts)}${notes.length === 0 ? '' : `\n${notes.join('\n')}\n`}`
}

export const renderSignature = (
  { releases, source }: ChosenReleases,
  { key, expiresAt }: { readonly key: string; readonly expiresAt: number },
): string =>
  [
    'To be signed:',
    ...releases.flatMap((release) => [
      `  release   Drover agent ${releaseIdOf(release)} for ${release.arch}, ${pluralize(release.files.length, 'file')}`,
      `  SHA-256   ${releaseDigestOf(release)}`,
    ]),
    source === null
      ? '  source    the coordinator, UNCHECKED: hosts will run as root whatever it has offered'
      : `  source    your copy in ${source}; the coordinator's is the same`,
    `  key       ${key}`,
    `  expires   ${formatUtcMinute(expiresAt)} UTC`,
    '',
  ].join('\n')

export const questionFor = (hosts: readonly HostUpdate[]): string => {
  const count = hosts.filter(isUpdatable).length
  return count === 0 ? 'Sign it?' : `Sign it and update ${pluralize(count, 'host')}? k3s keeps running.`
}
