import {
  formatNameList,
  type HostResponse,
  JoinTokenBodySchema,
  shellQuote,
  TIME_LIMITS_MS,
} from '@drover/protocol'
import { TLS_PROXY_ADVICE } from '@drover/protocol/node'
import pMap from 'p-map'
import { createKeyPinner } from '../agent-updates/pin-release-key.ts'
import { CliError, nullOnCliError } from '../cli-error.ts'
import { fleetFolderOf, type KnownHost, rememberHosts } from '../direct/known-fleet.ts'
import type { Io } from '../io.ts'
import { rootCommandLine, type SshHost } from './check-hosts.ts'
import { connectSecondsFor, firstPassing, ipOf, unreachableProblem } from './choose-addresses.ts'
import { HOST_LOCK, outputExcerpt, type Session, throwProblems } from './session.ts'
import { readReleaseKey } from '../agent-updates/release-key-file.ts'
import { Pending, waitFor } from '../client/wait-for.ts'
import { parseLabels } from '../input/labels.ts'

/**
 * Returns the IDs of the hosts on which the join command would install a newer Drover agent, or pin this
 * machine's release key. It is empty if the token may not list them.
 */
const findHostsToRejoin = async (io: Io): Promise<ReadonlySet<string>> => {
  const own = readReleaseKey()?.publicKey
  const hosts = (await io.client().call('agent-update.list', { query: {} }).catch(nullOnCliError)) ?? []
  return new Set(
    hosts
      .filter(({ state }) => !['newer', 'updating', 'other-arch'].includes(state))
      .filter(({ state, key }) => state !== 'current' || (own !== undefined && key !== own))
      .map(({ id }) => id),
  )
}

type Join = { readonly host: SshHost; readonly tokenId: string; readonly line: string }

/** The hosts that the coordinator knows, and a join command for each that is new, outdated or not connected. */
export type Enrolment = {
  readonly hosts: readonly SshHost[]
  readonly known: ReadonlyMap<SshHost, HostResponse>
  readonly joins: readonly Join[]
  /** The coordinator's first URL for hosts, if there is a join command. */
  readonly url: string | undefined
}

type EnrolmentRequest = {
  readonly io: Io
  readonly hosts: readonly SshHost[]
  readonly label: readonly string[]
  /** Runs the join command on every host, which also replaces a newer Drover agent. */
  readonly rejoinsAll?: boolean
}

/** `isUpdated`: the host was enrolled already, and has run the join command again. */
export type EnrolledHost = {
  readonly ssh: SshHost
  readonly host: HostResponse
  readonly isNew: boolean
  readonly isUpdated: boolean
}

const MAX_PARALLEL_INSTALLS = 16
const CURL_WRONG_PIN = 90
const TOKEN_MINUTES = 60
/**
 * The join command itself waits for the coordinator without a limit. Over a lossy line, its download alone
 * can take a quarter of an hour.
 */
const JOIN_TIMEOUT_S = 2400
/** Longer than a host's own time limit for its inventory, so that the host's error appears first. */
const INVENTORY_TIMEOUT_MS = 2 * TIME_LIMITS_MS.program

export const foreignHostProblem = (host: SshHost): CliError =>
  new CliError(3, `${host.label} has a Drover agent of another coordinator, or was removed from this one`, {
    remedy: `To use its coordinator, name that machine with --coordinator HOST. Or remove the Drover agent: ${rootCommandLine(host, 'sh /opt/drover/current/install.sh --uninstall')}`,
  })

const membershipProblem = (host: SshHost, known: HostResponse | undefined): CliError | null => {
  if (host.facts.hostId === null || known?.state === 'active') return null
  if (known === undefined || known.state === 'revoked') return foreignHostProblem(host)
  return new CliError(3, `${host.label} is enrolled as ${known.name}, but is ${known.state}`, {
    remedy: `Approve it: drover approve host ${known.name}`,
  })
}

const urlsIn = (line: string): string[] =>
  [...line.matchAll(/--url '?(https:[^' ]+)/g)].map(([, url = '']) => url)

const reachProblem = async ({ host, line }: Join, pin: string): Promise<CliError | null> => {
  const urls = urlsIn(line)
  const curl = `curl -sgk -o /dev/null -m 40 --pinnedpubkey ${shellQuote(pin)}`
  const otherKeys: string[] = []
  const reaches = async (url: string): Promise<boolean> => {
    const { code } = await host.root.run(
      `${curl} --connect-timeout ${connectSecondsFor(url, 5)} ${shellQuote(`${url}/api/v1/health`)}`,
    )
    if (code === CURL_WRONG_PIN) otherKeys.push(url)
    return code === 0
  }
  if ((await firstPassing(urls, reaches)) !== null) return null
  if (otherKeys.length === 0) return unreachableProblem(host, 'the coordinator', urls)
  return new CliError(
    1,
    `${host.label} finds another certificate than the coordinator's at ${otherKeys.join(' and ')}`,
    { remedy: `${TLS_PROXY_ADVICE}.` },
  )
}

/**
 * Creates one single-use token for each host that needs the join command, and checks that those hosts can
 * reach the coordinator. Tokens that `work` leaves unused are revoked.
 */
export const withEnrolment = async <T>(
  session: Session,
  { io, hosts, label, rejoinsAll = false }: EnrolmentRequest,
  work: (enrolment: Enrolment) => Promise<T>,
): Promise<T> => {
  const client = io.client()
  const listed = await client.call('host.list')
  const known = new Map(
    hosts.flatMap((host) =>
      listed.filter(({ id }) => id === host.facts.hostId).map((one) => [host, one] as const),
    ),
  )
  throwProblems(
    session,
    hosts.map((host) => membershipProblem(host, known.get(host))),
  )
  const body = JoinTokenBodySchema.parse({ count: 1, forMinutes: TOKEN_MINUTES, labels: parseLabels(label) })
  const joins: Join[] = []
  const pinKey = createKeyPinner(io)
  const outdated = known.size === 0 ? new Set<string>() : await findHostsToRejoin(io)
  const needsJoin = (host?: HostResponse): boolean =>
    rejoinsAll || host?.online !== true || outdated.has(host.id)
  try {
    for (const host of hosts.filter((one) => needsJoin(known.get(one)))) {
      const { token, line } = await client.call('token.make', { body })
      joins.push({ host, tokenId: token.id, line: await pinKey(line) })
    }
    if (joins.length > 0) session.progress.stage('Checking that the hosts can reach the coordinator')
    const { pin } = io.profile()
    throwProblems(session, await Promise.all(joins.map((join) => reachProblem(join, pin))))
    return await work({ hosts, known, joins, url: urlsIn(joins[0]?.line ?? '')[0] })
  } finally {
    await revokeUnused(io, joins).catch(nullOnCliError)
  }
}

const revokeUnused = async (io: Io, joins: readonly Join[]): Promise<void> => {
  if (joins.length === 0) return
  for (const { id, usesLeft } of await io.client().call('token.list'))
    if (usesLeft !== 0 && joins.some(({ tokenId }) => tokenId === id))
      await io.client().call('token.revoke', { params: { id }, query: {} })
}

/** Runs the join command. If it fails on a host that had no Drover agent, what it installed is removed. */
const joinScript = (line: string): string => `${HOST_LOCK}
had_agent=$(ls -d /opt/drover 2>/dev/null)
TMPDIR=$(mktemp -d) && export TMPDIR || exit
trap 'rm -rf "$TMPDIR"' EXIT
if output=$(printf '%s\\n' ${shellQuote(line)} | timeout ${String(JOIN_TIMEOUT_S)} sh 2>&1 8>&-); then grep -o '"nodeId": *"h-[a-z2-7]*"' /var/lib/drover/enrolment.json; exit; fi
if [ -z "$had_agent" ] && [ ! -e /var/lib/drover/enrolment.json ]; then
  sh /opt/drover/current/install.sh --uninstall >/dev/null 2>&1 || rm -rf /opt/drover
fi
printf '%s\\n' "$output" >&2
exit 1`

const runJoin = async ({ host, line }: Join): Promise<string | CliError> => {
  const result = await host.root.run(joinScript(line))
  const id = /"(h-[a-z2-7]+)"/.exec(result.stdout)?.[1]
  if (result.code === 0 && id !== undefined) return id
  return new CliError(1, `${host.label}: the Drover agent couldn't be installed:${outputExcerpt(result)}`, {
    remedy: `To see its log: ${rootCommandLine(host, 'journalctl -u drover-agent')}`,
  })
}

const isReported = (host: HostResponse | undefined): boolean =>
  host?.online === true && Object.keys(host.inventory).length >= 3 && host.stale.length === 0

/** The Drover agent has no way to send this error, so it is read from the journal. */
const missingInventoryProblem = async (host: SshHost): Promise<CliError> => {
  const { stdout } = await host.root.run(
    "journalctl -u drover-agent -n 200 -o cat | grep -E '^(the |reading the )?inventory' | tail -n 1",
  )
  const cause = stdout.trim() === '' ? '' : `:${outputExcerpt({ stdout, stderr: '' })}`
  return new CliError(1, `${host.label} is enrolled, but hasn't sent its inventory within 4 min${cause}`, {
    remedy: `To see its log: ${rootCommandLine(host, 'journalctl -u drover-agent')}`,
  })
}

/** Waits until the coordinator knows enough about each host to plan with it. */
const awaitInventories = async (session: Session, io: Io, ids: ReadonlyMap<SshHost, string>) => {
  const deadline = io.now() + INVENTORY_TIMEOUT_MS
  let missing: readonly SshHost[] = []
  session.progress.stage('Waiting for the hosts to report', () =>
    formatNameList(missing.map(({ label }) => label)),
  )
  const poll = async (): Promise<readonly HostResponse[] | Pending> => {
    const listed = await io.client().call('host.list')
    missing = [...ids]
      .filter(([, id]) => !isReported(listed.find((host) => host.id === id)))
      .map(([ssh]) => ssh)
    if (missing.length === 0) return listed
    if (io.now() < deadline) return new Pending()
    const problems = await pMap(missing, missingInventoryProblem, { concurrency: MAX_PARALLEL_INSTALLS })
    return throwProblems<HostResponse>(session, problems, 'The hosts stay enrolled.')
  }
  return waitFor(io, { what: "the hosts' inventories", intervalMs: 400, hasDisplay: true, poll })
}

const knownHostOf = ({ host, ssh: { label, args, hostname, facts } }: EnrolledHost): KnownHost => ({
  name: host.name,
  ssh: { text: label, args },
  hostname,
  addresses: facts.addresses.map(ipOf),
})

/** Installs the Drover agent on the hosts in parallel, and returns them in the order given. */
export const enrolHosts = async (
  session: Session,
  io: Io,
  { hosts, known, joins }: Enrolment,
): Promise<readonly EnrolledHost[]> => {
  const { progress, ifInterrupted } = session
  const ids = new Map<SshHost, string>([...known].map(([host, { id }]) => [host, id]))
  const open = new Set(joins.map(({ host }) => host.label))
  if (joins.length > 0) {
    const names = formatNameList([...open])
    ifInterrupted(`The installation of the Drover agent finishes or rolls back by itself on ${names}.`)
    progress.stage('Installing the Drover agent', () => formatNameList([...open]))
  }
  const results = await pMap(
    joins,
    async (join) => {
      const result = await runJoin(join)
      open.delete(join.host.label)
      if (result instanceof CliError) return result
      ids.set(join.host, result)
      return progress.print(`  ${join.host.label} is ${known.has(join.host) ? 'up to date' : 'enrolled'}`)
    },
    { concurrency: MAX_PARALLEL_INSTALLS },
  )
  throwProblems(session, results, 'An installation that fails is rolled back. The other hosts stay enrolled.')
  ifInterrupted(`${formatNameList(hosts.map(({ label }) => label))}: enrolled. k3s wasn't changed.`)
  const listed = await awaitInventories(session, io, ids)
  const enrolled = hosts.flatMap((ssh) => {
    const host = listed.find(({ id }) => id === ids.get(ssh))
    const isUpdated = known.has(ssh) && joins.some((join) => join.host === ssh)
    return host === undefined ? [] : [{ ssh, host, isNew: !known.has(ssh), isUpdated }]
  })
  rememberHosts(
    fleetFolderOf(io.profile()),
    enrolled.map(knownHostOf),
    listed.map(({ name }) => name),
  )
  return enrolled
}
