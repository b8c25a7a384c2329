import { randomUUID } from 'node:crypto'
import { BlockList, isIP, isIPv6 } from 'node:net'
import { shellQuote } from '@drover/protocol'
import { CliError } from '../cli-error.ts'
import type { SshHost } from './check-hosts.ts'
import { addressOf, urlOf } from '../client/urls.ts'
import { COORDINATOR_PORT } from './options.ts'
import { outputExcerpt, type Session, throwProblems } from './session.ts'

/** The URLs of a new coordinator. `fromHere` is null if this machine reaches none of them. */
export type CoordinatorAddresses = { readonly advertise: readonly string[]; readonly fromHere: string | null }

const MAX_CANDIDATES = 8

export const ipOf = (cidr: string): string => cidr.split('/')[0] ?? ''

/** Returns the first item that passes a test. The others are tried together, and only if the first fails. */
export const firstPassing = async <T>(
  [first, ...others]: readonly T[],
  test: (item: T) => Promise<boolean>,
): Promise<T | null> => {
  if (first === undefined || (await test(first))) return first ?? null
  const results = await Promise.all(others.map(test))
  return others.find((_, at) => results[at]) ?? null
}

const CURL = "curl -sg --noproxy '*' -m 30 --connect-timeout"

/** curl's limit includes the lookup of a name, which takes 10 s or more where a resolver drops questions. */
export const connectSecondsFor = (url: string, seconds = 3): string =>
  isIP(addressOf(url).ip) === 0 ? '25' : String(seconds)

/**
 * Builds a script that answers on the coordinator's port with a random text, until standard input ends.
 * Probing a closed port couldn't distinguish the right machine from a rejecting firewall, or from another
 * machine with the same private address. The script also tests each URL on its standard input, because sshd
 * may not allow a second session.
 */
const listenerScript = (port: number, nonce: string): string => String.raw`
if ! command -v systemd-socket-activate >/dev/null; then echo untested; exit; fi
exec 3<&0
answer='while read -r line && [ -n "${'$'}{line%?}" ]; do :; done; printf "HTTP/1.0 200 OK\r\n\r\n${nonce}"'
systemd-socket-activate --listen ${String(port)} --accept --inetd sh -c "$answer" 2>&1 &
listener=$!
{
  while read -r seconds url; do
    case $(${CURL} "$seconds" "$url") in *${nonce}*) echo "reached <$url>" ;; *) echo "missed <$url>" ;; esac &
  done
  kill $listener
} <&3 2>/dev/null &
reader=$!
wait $listener
kill $reader 2>/dev/null`

export const unreachableProblem = (host: SshHost, where: string, urls: readonly string[]): CliError => {
  const port = String(addressOf(urls[0] ?? '').port)
  return new CliError(1, `${host.label} can't reach ${where} at ${urls.join(' or ')}`, {
    remedy: `Allow TCP port ${port} in the firewalls between them (a cloud's security list or group; with ufw: ufw allow ${port}/tcp; with firewalld: firewall-cmd --add-port=${port}/tcp, and again with --permanent). If the hosts know that machine by another address, name it with --advertise: for a coordinator that is already installed, in drover init --advertise ADDRESS on its machine.`,
  })
}

const candidatesOf = ({ facts, hostname }: SshHost): readonly string[] => {
  const own = facts.addresses.map(ipOf)
  const addresses = [own[0], own.find((ip) => ip === facts.sshAddress), hostname, ...own]
  return [...new Set(addresses.filter((address) => typeof address === 'string'))]
    .map((address) => urlOf(address, COORDINATOR_PORT))
    .filter((url) => URL.canParse(url))
    .slice(0, MAX_CANDIDATES)
}

type ReachabilityProbe = (from: SshHost, url: string) => Promise<boolean>

/** Runs `work` while the listener answers. `work` gets the test for one host and URL. */
const withListener = async <T>(
  host: SshHost,
  port: number,
  work: (reaches: ReachabilityProbe) => Promise<T>,
): Promise<T> => {
  const nonce = randomUUID()
  const outcome: { value?: T } = {}
  const result = await host.root.run(listenerScript(port, nonce), async ({ child, printed }) => {
    const reaches: ReachabilityProbe = async (from, url) => {
      const plain = url.replace('https:', 'http:')
      const seconds = connectSecondsFor(url)
      if (from !== host)
        return (await from.root.run(`${CURL} ${seconds} ${shellQuote(plain)}`)).stdout.includes(nonce)
      child.stdin.write(`${seconds} ${plain}\n`)
      return Promise.race([printed(`reached <${plain}>`), printed(`missed <${plain}>`).then(() => false)])
    }
    if (await printed('Listening on')) outcome.value = await work(reaches).finally(() => child.stdin.end())
  })
  if (outcome.value !== undefined) return outcome.value
  if (result.stdout.includes('untested')) return work(() => Promise.resolve(true))
  throw new CliError(
    1,
    `${host.label}: the coordinator can't use port ${String(port)}:${outputExcerpt(result)}`,
    {
      remedy: `Choose another port with --advertise ADDRESS:PORT, or see what uses this one: ${host.loginLine()} ss -ltnp`,
    },
  )
}

/**
 * Finds the addresses at which the hosts and this machine reach a coordinator that isn't installed yet. The
 * name given to ssh is only one candidate: it may be an alias, or an address that only this machine can use.
 */
export const chooseAddresses = async (
  session: Session,
  { host, hosts }: { readonly host: SshHost; readonly hosts: readonly SshHost[] },
  given: readonly string[],
): Promise<CoordinatorAddresses> => {
  const candidates = given.length > 0 ? given : candidatesOf(host)
  if (candidates[0] === undefined)
    throw new CliError(1, `${host.label} has no address that other hosts could use`, {
      remedy: `Name one: ${session.commandLine} --advertise ADDRESS`,
    })
  const { port } = addressOf(candidates[0])
  const viaSsh = host.hostname === null ? [] : [urlOf(host.hostname, port)].filter((url) => URL.canParse(url))
  const isOpen = async (url: string): Promise<boolean> =>
    (await session.progress.io.dial(addressOf(url))).outcome === 'open'
  const others = hosts.filter((other) => other !== host)
  const [fromHere, ...reached] = await withListener(host, port, (reaches) =>
    Promise.all([
      firstPassing([...given, ...viaSsh, ...candidates], isOpen),
      ...[...others, host].map(
        async (from) =>
          (await firstPassing(candidates, (url) => reaches(from, url))) ??
          unreachableProblem(from, host.label, candidates),
      ),
    ]),
  )
  // The coordinator's own host comes last: it also reaches addresses that are useless to the others.
  const urls = throwProblems(session, reached)
  const needed = others.length > 0 ? urls.slice(0, -1) : urls
  return {
    advertise: [...new Set([...given, ...needed, ...(fromHere === null ? [] : [fromHere])])],
    fromHere,
  }
}

/**
 * Returns the network of the coordinator's first address, if all hosts are on that network. Returns null if
 * each host is on it through the interface of its default route, because the planner chooses that interface
 * anyway.
 */
export const nodeNetworkOf = (hosts: readonly SshHost[], url: string): string | null => {
  const { ip } = addressOf(url)
  const cidr = hosts.flatMap(({ facts }) => facts.addresses).find((address) => ipOf(address) === ip)
  if (cidr === undefined || isIPv6(ip)) return null
  const network = new BlockList()
  const prefix = Number(cidr.split('/')[1])
  network.addSubnet(ip, prefix)
  const positions = hosts.map(({ facts }) => facts.addresses.findIndex((one) => network.check(ipOf(one))))
  if (positions.includes(-1) || hosts.every(({ facts }, at) => facts.hasDefaultRoute && positions[at] === 0))
    return null
  const octets = ip
    .split('.')
    .map((octet, at) => Number(octet) & (0xff_00 >> Math.min(8, Math.max(0, prefix - 8 * at))))
  return `${octets.join('.')}/${String(prefix)}`
}
