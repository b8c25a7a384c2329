import {
  type AgentUpdateSettings,
  type HostUpdate,
  isUpdatable,
  releaseIdOf,
} from '@drover/protocol/agent-update'
import { signRelease } from '@drover/protocol/node'
import { formatNameList, pluralize } from '@drover/protocol/summary'
import { CliError } from '../cli-error.ts'
import { followRollout } from '../follow/follow-rollout.ts'
import { type RolloutOptions, strategyOf } from '../input/rollout-options.ts'
import type { Io } from '../io.ts'
import { printResult } from '../output.ts'
import { describeStrategy } from '../render/resources/rollouts.ts'
import { chooseReleases, type ChosenReleases, type ReleaseOptions } from './choose-releases.ts'
import { isKeyAhead, registerKey } from './pin-release-key.ts'
import { readReleaseKey, type ReleaseKey, releaseKeyPath } from './release-key-file.ts'
import { isBlocked, questionFor, renderHosts, renderSignature, withNextStep } from './render-update.ts'
import { didYouMean } from '../input/nouns.ts'
import { isYes } from '../input/confirm.ts'
import { shouldFollow } from '../input/shared-options.ts'

type HostSelection = {
  readonly cluster: readonly string[]
  readonly host: readonly string[]
  readonly unassigned?: boolean
}

const assertKnown = (noun: 'cluster' | 'host', names: readonly string[], known: readonly string[]): void => {
  const name = names.find((one) => !known.includes(one))
  if (name === undefined) return
  const what = noun === 'host' ? 'approved host' : noun
  throw new CliError(1, `there is no ${what} called ${name}.${didYouMean(name, known)}`, {
    remedy: `To list them: drover get ${noun === 'host' ? 'hosts' : 'clusters'}`,
  })
}

const selectsAllHosts = ({ cluster, host, unassigned }: HostSelection): boolean =>
  cluster.length === 0 && host.length === 0 && unassigned !== true

/** Returns the hosts that match any selection option, or all hosts if no such option is given. */
const selectHosts = (all: readonly HostUpdate[], selection: HostSelection): readonly HostUpdate[] => {
  if (selectsAllHosts(selection)) return all
  assertKnown('cluster', selection.cluster, [...new Set(all.flatMap(({ cluster }) => cluster ?? []))])
  assertKnown(
    'host',
    selection.host,
    all.map(({ name }) => name),
  )
  return all.filter(
    ({ name, cluster }) =>
      selection.host.includes(name) ||
      (cluster === null ? selection.unassigned === true : selection.cluster.includes(cluster)),
  )
}

/** `validFor` is in minutes. */
export type UpgradeOptions = HostSelection &
  ReleaseOptions &
  RolloutOptions & {
    readonly validFor: number
    readonly signOnly?: boolean
    readonly dryRun?: boolean
    readonly yes?: boolean
    readonly wait?: boolean
  }

const noKeyError = (registered: string | null): CliError =>
  new CliError(3, `there is no release key at ${releaseKeyPath()}, so nothing can be signed`, {
    remedy:
      registered === null
        ? 'Create one with drover release-key create, then run the join command once more on each host. Without a key, update a host over ssh: drover add host root@HOST'
        : `The key in use is ${registered}. Copy its file there, or set DROVER_RELEASE_KEY_FILE to its path.`,
  })

const confirm = async (io: Io, question: string): Promise<void> => {
  if (isYes(await io.ask(`\n${question} [y/N] `))) return
  throw new CliError(3, 'nothing was signed or changed', { remedy: 'To go ahead, answer y, or add --yes.' })
}

const throwIfBlocked = (hosts: readonly HostUpdate[]): void => {
  const names = hosts.filter(isBlocked).map(({ name }) => name)
  if (names.length > 0)
    throw new CliError(
      3,
      `${pluralize(names.length, 'host')} can't be updated this way: ${formatNameList(names)}`,
      {
        remedy: 'The next steps are above. To see them again: drover upgrade agents --dry-run',
      },
    )
}

const orderLines = (hosts: readonly HostUpdate[], isAuto: boolean, options: UpgradeOptions): string => {
  const groups = new Set(hosts.filter(isUpdatable).map(({ cluster }) => cluster)).size
  const isPart = options.signOnly === true || !selectsAllHosts(options)
  return [
    ...(groups > 1 && options.signOnly !== true
      ? [`${describeStrategy(strategyOf(options), groups)}\n`]
      : []),
    ...(isAuto && isPart
      ? ['The policy is auto, so the coordinator will go on to update all other hosts too.\n']
      : []),
  ].join('')
}

type PreparedUpdate = {
  readonly key: ReleaseKey
  readonly chosen: ChosenReleases
  readonly hosts: readonly HostUpdate[]
  readonly expiresAt: number
  readonly result: object
}

/** Prints how many hosts were updated and names the rest, because the command doesn't wait for offline hosts. */
const reportRemaining = async (io: Io, { key, hosts }: PreparedUpdate): Promise<void> => {
  const ids = new Set(hosts.filter(isUpdatable).map(({ id }) => id))
  const now = (await io.client().call('agent-update.list', { query: { key: key.publicKey } })).filter(
    ({ id }) => ids.has(id),
  )
  const left = now.filter(({ state }) => state !== 'current').map(({ name }) => name)
  io.out(`${pluralize(now.length - left.length, 'host')} updated.\n`)
  if (left.length > 0)
    io.out(
      `Not yet updated: ${formatNameList(left)}. Offline hosts are updated when they connect. To see each host's state: drover upgrade agents --dry-run\n`,
    )
}

const signAndStart = async (io: Io, prepared: PreparedUpdate, options: UpgradeOptions): Promise<void> => {
  const { key, chosen, expiresAt, result } = prepared
  const signed = signRelease({ signedAt: io.now(), expiresAt, releases: [...chosen.releases] }, key.signing)
  const hosts = options.signOnly === true ? [] : prepared.hosts.filter(isUpdatable).map(({ id }) => id)
  const { rollout } = await io
    .client()
    .call('agent-update.start', { body: { signed, hosts, strategy: strategyOf(options) } })
  printResult(io, { ...result, signed: true, rollout })
  if (rollout === null)
    return io.out('Signed. With the policy auto, hosts get this release until it expires.\n')
  io.out(`Signed. Rollout ${rollout.id} has started; follow it with: drover rollout status ${rollout.id}\n`)
  if (!shouldFollow(io, options)) return
  await followRollout(io, rollout.id, { ...result, signed: true })
  await reportRemaining(io, prepared)
}

/** Prints what would happen to each host, and returns the selected ones. */
const showHosts = async (
  io: Io,
  key: ReleaseKey | null,
  options: UpgradeOptions,
): Promise<readonly HostUpdate[]> => {
  const query = key === null ? {} : { key: key.publicKey }
  const hosts = selectHosts(await io.client().call('agent-update.list', { query }), options)
  const keys = key === null ? [] : [key.publicKey, ...key.rotations.map(({ from }) => from)]
  io.out(renderHosts(hosts, keys))
  printResult(io, { hosts: hosts.map(withNextStep), signature: null, signed: false, rollout: null })
  return hosts
}

/**
 * True if the releases must be signed. They are also signed when no host needs an update yet, if the
 * automatic update policy is on hold.
 */
const isSignatureNeeded = (
  { hosts, settings }: Omit<UpdateInputs, 'key'>,
  { signOnly }: UpgradeOptions,
): boolean => signOnly === true || hosts.some(isUpdatable) || settings.policyHeld !== null

export const upgradeAgents = async (io: Io, options: UpgradeOptions): Promise<void> => {
  const key = readReleaseKey()
  const settings = await io.client().call('agent-update.read')
  const hosts = await showHosts(io, key, options)
  const isNeeded = isSignatureNeeded({ hosts, settings }, options)
  if (!isNeeded && !hosts.some(isBlocked)) return io.out('Nothing to do.\n')
  if (key === null) throw noKeyError(settings.key)
  if (isNeeded) await sign(io, { key, hosts, settings }, options)
  if (options.dryRun !== true && options.signOnly !== true) throwIfBlocked(hosts)
}

type UpdateInputs = Pick<PreparedUpdate, 'key' | 'hosts'> & { readonly settings: AgentUpdateSettings }

const sign = async (
  io: Io,
  { key, hosts, settings }: UpdateInputs,
  options: UpgradeOptions,
): Promise<void> => {
  const chosen = chooseReleases(
    settings.releases,
    new Set(hosts.filter(isUpdatable).map(({ arch }) => arch)),
    options,
  )
  const expiresAt = io.now() + options.validFor * 60_000
  const releases = chosen.releases.map((release) => ({ id: releaseIdOf(release), ...release }))
  const signature = { releases, source: chosen.source, key: key.publicKey, expiresAt }
  const result = { hosts: hosts.map(withNextStep), signature }
  io.out(`\n${renderSignature(chosen, signature)}${orderLines(hosts, settings.policy === 'auto', options)}`)
  printResult(io, { ...result, signed: false, rollout: null })
  if (options.dryRun === true) return io.out('\nThis was a dry run: nothing was signed or changed.\n')
  if (options.yes !== true) await confirm(io, questionFor(options.signOnly === true ? [] : hosts))
  if (isKeyAhead(key, settings.key)) await registerKey(io, key)
  await signAndStart(io, { key, chosen, hosts, expiresAt, result }, options)
}
