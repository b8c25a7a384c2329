import { formatNameList, shellQuote } from '@drover/protocol'
import { CliError } from '../cli-error.ts'
import { rootCommandLine } from './check-hosts.ts'
import { HOST_LOCK, outputExcerpt, type Session, throwProblems } from './session.ts'
import type { NetworkedHost, Protection } from './protection-types.ts'

/** A new machine often installs updates while it boots. needrestart must not restart anything. */
const APT = 'DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1 apt-get -o DPkg::Lock::Timeout=300'
const APT_INSTALL = `${APT} install -y --no-install-recommends --no-remove nftables`

/** The package's service stays disabled, so its example rules are never loaded. */
const COMMANDS: ReadonlyMap<string | null, { readonly unattended: string; readonly byHand: string }> =
  new Map([
    [
      'apt-get',
      {
        unattended: `${APT_INSTALL} || { ${APT} update; ${APT_INSTALL}; }`,
        byHand: 'apt-get install -y nftables',
      },
    ],
    ['dnf', { unattended: 'dnf install -y nftables', byHand: 'dnf install -y nftables' }],
    ['zypper', { unattended: 'zypper -n install nftables', byHand: 'zypper -n install nftables' }],
  ])

export const nftInstallCommand = (packageManager: string | null) => COMMANDS.get(packageManager) ?? null

export const hostsLackingNft = ({ joining, hasFirewall }: Protection): readonly NetworkedHost[] =>
  hasFirewall ? joining.filter(([, { nftVersion }]) => nftVersion === null) : []

const install = async ([host, { packageManager }]: NetworkedHost): Promise<CliError | null> => {
  const { unattended = 'false', byHand = '' } = nftInstallCommand(packageManager) ?? {}
  const result = await host.root.run(`${HOST_LOCK}
output=$(sh -c ${shellQuote(unattended)} 2>&1 </dev/null 8>&-)
nft --version >/dev/null 2>&1 || { printf '%s\\n' "$output" >&2; exit 1; }
# A Drover agent that is there already has to report nft before the plan is made.
systemctl try-restart drover-agent 2>/dev/null || true`)
  if (result.code === 0) return null
  return new CliError(1, `${host.label} lacks nft, and it couldn't be installed:${outputExcerpt(result)}`, {
    remedy: `The firewall needs it. Install it: ${rootCommandLine(host, byHand)}`,
  })
}

/**
 * Installs nft where the firewall needs it. This runs before Drover is installed, so that a failure leaves no
 * Drover files on the hosts.
 */
export const installNft = async (session: Session, protection: Protection): Promise<void> => {
  const hosts = hostsLackingNft(protection)
  if (hosts.length === 0) return
  const names = formatNameList(hosts.map(([{ label }]) => label))
  session.ifInterrupted(`The installation of nftables finishes by itself on ${names}.`)
  session.progress.stage(`Installing nftables on ${names}`)
  throwProblems(session, await Promise.all(hosts.map(install)), 'Drover has installed nothing of its own.')
}
