import { pluralize } from '@drover/protocol/summary'
import { MAX_CLOCK_OFFSET_MS } from '@drover/protocol/systems'
import pMap from 'p-map'
import { asProblem, CliError } from '../cli-error.ts'
import { type Destination, parseDestination } from '../ssh/destination.ts'
import { createShell, openRootShell, type RemoteShell } from '../ssh/remote-shell.ts'
import type { SshConnection } from '../ssh/ssh-client.ts'
import { privilegedContainerProblems } from './check-k3s-requirements.ts'
import { type HostFacts, readHostFacts } from './host-facts.ts'
import { type Session, throwProblems } from './session.ts'

/** A host that is connected and can run Drover. */
export type SshHost = SshConnection & { readonly root: RemoteShell; readonly facts: HostFacts }

export type CheckedHosts = {
  readonly hosts: readonly SshHost[]
  /** The host that --coordinator names. It may be one of `hosts`. */
  readonly coordinator: SshHost | null
}

/** Stays below the ten unauthenticated connections that a jump host's sshd allows by default. */
const MAX_PARALLEL_LOGINS = 8
const AGENT_MB = 200
const A_SUPPORTED_SYSTEM =
  'a Linux with systemd 239 and glibc 2.28 or newer, on x86_64 or aarch64, such as Debian 12'
const A_64_BIT_SYSTEM = 'a 64-bit system, such as Raspberry Pi OS (64-bit) on a Raspberry Pi 3 or newer'

/** A shell line for the user that runs a command as root on a host. */
export const rootCommandLine = ({ loginLine, user }: SshHost, command: string): string =>
  user === 'root' ? `${loginLine()} ${command}` : `${loginLine('-t')} sudo ${command}`

const systemProblem = (host: SshHost): CliError | null => {
  const { label, loginLine, facts } = host
  if (facts.unsupported.length > 0)
    return new CliError(1, `${label} isn't supported: ${facts.unsupported.join(', and ')}`, {
      remedy: `Leave it out, or install ${facts.is32Bit ? A_64_BIT_SYSTEM : A_SUPPORTED_SYSTEM}. If there is none for it, join it to the cluster by hand: see docs/guides/other-systems.md.`,
    })
  if (facts.missingTools.length > 0) {
    const packageOf: Record<string, string> = { ip: 'iproute2', flock: 'util-linux', sha256sum: 'coreutils' }
    const packages = facts.missingTools.map((tool) => packageOf[tool] ?? tool).join(' ')
    return new CliError(1, `${label} lacks ${facts.missingTools.join(', ')}`, {
      remedy: `Install what is missing there, as root. On Debian and Ubuntu: apt-get install ${packages}`,
    })
  }
  // A host that already runs Drover has Drover's SELinux policy module, and needs no boolean.
  if (facts.selinuxBoolean !== '' && isBare(facts))
    return new CliError(1, `SELinux on ${label} forbids executable memory, which Drover's Node.js needs`, {
      remedy: `To allow it: ${rootCommandLine(host, `setsebool -P ${facts.selinuxBoolean}`)}`,
    })
  return facts.hostId === null && facts.freeMb.opt < AGENT_MB
    ? new CliError(1, `${label} has ${String(facts.freeMb.opt)} MB free under /opt`, {
        remedy: `The Drover agent needs ${String(AGENT_MB)} MB. To see what is full: ${loginLine()} df -h`,
      })
    : null
}

/** Logs in to each host. On a terminal the logins run one at a time, so that their prompts don't collide. */
const connectAll = (session: Session, destinations: readonly Destination[]) => {
  const { progress, ssh, canPrompt } = session
  const connect = async (destination: Destination): Promise<Login> => {
    if (canPrompt) progress.stage(`Connecting to ${destination.text}`)
    const connection = await ssh.connect(destination, canPrompt ? progress.pause : () => undefined)
    progress.resume()
    return { ...connection, root: await openRootShell(connection, session.sudoPasswords) }
  }
  if (!canPrompt) progress.stage(`Connecting to ${pluralize(destinations.length, 'host')}`)
  return pMap(destinations, (one) => connect(one).catch(asProblem), {
    concurrency: canPrompt ? 1 : MAX_PARALLEL_LOGINS,
  })
}

type Login = SshConnection & { readonly root: RemoteShell }

const NTP_WAIT_MS = 60_000

/** A machine without a battery for its clock boots in the past, until NTP corrects it. */
const awaitsNtp = ({ clockOffsetMs, uptimeSeconds }: HostFacts): boolean =>
  clockOffsetMs < -MAX_CLOCK_OFFSET_MS && uptimeSeconds < 300

const isBare = ({ hostId, hasCoordinator }: HostFacts): boolean => hostId === null && !hasCoordinator

/** `awaitsBareHosts: false` doesn't wait for the clock of a host that has nothing of Drover. */
type ReachOptions = { readonly awaitsBareHosts?: boolean }

const readFactsAfterNtp = async (
  { progress }: Session,
  login: Login,
  { awaitsBareHosts = true }: ReachOptions,
): Promise<HostFacts | null> => {
  const read = (): Promise<HostFacts | null> => readHostFacts(login.root, createShell(login))
  let facts = await read()
  if (facts === null || !awaitsNtp(facts)) return facts
  if (!awaitsBareHosts && isBare(facts)) return facts
  progress.stage(`Waiting up to a minute for NTP to set the clock of ${login.label}`)
  const deadline = progress.io.now() + NTP_WAIT_MS
  while (facts !== null && awaitsNtp(facts) && progress.io.now() < deadline) {
    await progress.io.sleep(3_000)
    facts = await read()
  }
  return facts
}

const inspect = async (
  session: Session,
  login: Login,
  options: ReachOptions,
): Promise<SshHost | CliError> => {
  const facts = await readFactsAfterNtp(session, login, options)
  if (facts === null)
    return new CliError(1, `${login.label}: the check of the host broke off`, {
      remedy: `To test the connection: ${login.loginLine()} true`,
    })
  const host = { ...login, facts }
  return systemProblem(host) ?? host
}

const isSameMachine = (a: SshHost, b: SshHost): boolean => a.facts.identity === b.facts.identity

const duplicateProblems = (hosts: readonly SshHost[]): readonly CliError[] =>
  hosts.flatMap((host, at) => {
    const first = hosts.slice(0, at).find((other) => isSameMachine(other, host))
    if (first === undefined) return []
    const message = `${first.label} and ${host.label} are the same machine, ${host.facts.hostname}`
    return [new CliError(2, message, { remedy: `Name each machine once: leave out ${host.label}.` })]
  })

/** Connects to each host and reads its facts, or returns why that failed. */
export const reachHosts = async (
  session: Session,
  destinations: readonly Destination[],
  options: ReachOptions = {},
): Promise<readonly (SshHost | CliError)[]> => {
  const logins = await connectAll(session, destinations)
  session.progress.stage('Checking the hosts')
  return Promise.all(
    logins.map(async (login) => (login instanceof CliError ? login : inspect(session, login, options))),
  )
}

type CheckOptions = {
  readonly coordinator?: string | undefined
  /** Finds problems that don't stop this check, but are listed if others do. */
  readonly findOtherProblems?: (hosts: readonly SshHost[]) => readonly CliError[]
  /** Replaces what the user typed with saved logins. */
  readonly withLogins?: (typed: readonly Destination[]) => Promise<readonly Destination[]>
}

/**
 * Connects to all hosts and reads their facts, without changing any host. Throws one error that lists the
 * problems of all hosts.
 */
export const checkHosts = async (
  session: Session,
  names: readonly string[],
  { coordinator, findOtherProblems = () => [], withLogins = async (typed) => typed }: CheckOptions,
): Promise<CheckedHosts> => {
  const all = coordinator === undefined || names.includes(coordinator) ? names : [...names, coordinator]
  const results = await reachHosts(session, await withLogins(all.map(parseDestination)))
  const listed = results.slice(0, names.length).filter((host): host is SshHost => !(host instanceof CliError))
  const found = [...results, ...duplicateProblems(listed), ...listed.flatMap(privilegedContainerProblems)]
  const more = found.some((one) => one instanceof CliError) ? findOtherProblems(listed) : []
  const checked = throwProblems<SshHost>(session, [...found, ...more])
  const named = checked.find(({ label }) => label === coordinator)
  return {
    hosts: listed,
    coordinator: named === undefined ? null : (listed.find((host) => isSameMachine(host, named)) ?? named),
  }
}
