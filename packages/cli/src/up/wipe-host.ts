// Removes the Drover agent, with its keys and copies of backups, from a host that is in no cluster.
import { DROVER_LAYOUT, type HostResponse, K3S_LAYOUT } from '@drover/protocol'
import { CliError } from '../cli-error.ts'
import { fleetFolderOf, readKnownHosts } from '../direct/known-fleet.ts'
import { reachHosts, type SshHost } from './check-hosts.ts'
import { currentProfile } from './login.ts'
import { HOST_LOCK, outputExcerpt, type Session, withOutputAtEnd } from './session.ts'

export const UNINSTALL_COMMAND = 'sh /opt/drover/current/install.sh --uninstall'

/** Logs in as `drover up` did. Returns the reason if the host can't be wiped that way. */
export const logInForWipe = async (session: Session, host: HostResponse): Promise<SshHost | string> => {
  if (!host.online) return "it isn't connected"
  const profile = currentProfile(session.progress.io)
  const known = profile && readKnownHosts(fleetFolderOf(profile)).find(({ name }) => name === host.name)
  if (!known) return 'this machine has no ssh login for it'
  const [ssh] = await reachHosts(session, [known.ssh])
  session.progress.pause()
  if (ssh instanceof CliError) return ssh.message
  if (ssh?.facts.hostId !== host.id) return `${known.ssh.text} doesn't have its Drover agent`
  return host.cluster === null && ssh.facts.hasK3sUnit ? 'it still has k3s' : ssh
}

/** The uninstall of k3s leaves only the snapshots and volumes that may exist nowhere else. */
const WIPE_SCRIPT = `${HOST_LOCK}
for folder in ${DROVER_LAYOUT.snapshots} ${K3S_LAYOUT.data}/storage; do
  if [ -n "$(ls "$folder" 2>/dev/null)" ]; then
    echo "$folder has data that may exist nowhere else. Copy what you need, and delete the rest."
    exit 3
  fi
done
${withOutputAtEnd(UNINSTALL_COMMAND)}`

/** Returns null once the host is wiped, and otherwise why it isn't. */
export const wipeHost = async ({ progress }: Session, ssh: SshHost): Promise<string | null> => {
  progress.stage(`Wiping ${ssh.label}`)
  const result = await ssh.root.run(WIPE_SCRIPT)
  progress.pause()
  if (result.code !== 0) return outputExcerpt(result)
  for (const line of result.stdout.match(/^(?:Kept,|The firewall).*/gm) ?? []) progress.print(`  ${line}`)
  return null
}
