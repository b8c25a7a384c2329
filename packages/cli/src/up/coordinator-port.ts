import { CliError } from '../cli-error.ts'
import type { SshHost } from './check-hosts.ts'
import { HOST_LOCK, outputExcerpt, type Session } from './session.ts'
import { type HostFirewall, SAVED_IPTABLES_FUNCTION } from './host-network.ts'

/** The commands that close the port again. install-coordinator.sh runs them when it uninstalls. */
const UNDO_FILE = '/etc/drover-coordinator-close-port.sh'

/**
 * Each script opens `$port` now and for later boots, without a reload, which would drop the rules of k3s or
 * Docker. It records the undo first, and leaves a rule that the admin already has alone.
 */
const OPEN_SCRIPTS: Readonly<Record<HostFirewall, string>> = {
  ufw: String.raw`
if ! grep -Eq "^### tuple ### (allow|limit) (tcp|any) $port 0.0.0.0/0 any 0.0.0.0/0 in" /etc/ufw/user.rules; then
  ! grep -Eq "^### tuple ### (deny|reject) tcp $port 0.0.0.0/0 any 0.0.0.0/0 in" /etc/ufw/user.rules || { echo "ufw denies it. To remove that rule: ufw delete deny $port/tcp" >&2; exit 1; }
  undo "ufw delete allow $port/tcp"
  ufw allow "$port/tcp" comment drover-coordinator
fi`,
  firewalld: String.raw`
for zone in $({ firewall-cmd --get-default-zone; firewall-cmd --get-active-zones | awk '/^[^ ]/ { print $1 }'; } | sort -u); do
  case $zone in trusted | drop | block | docker | libvirt*) continue ;; esac
  if ! firewall-cmd -q --permanent --zone="$zone" --query-port="$port/tcp"; then
    undo "firewall-cmd --zone=$zone --remove-port=$port/tcp"
    undo "firewall-cmd --permanent --zone=$zone --remove-port=$port/tcp || firewall-offline-cmd --zone=$zone --remove-port=$port/tcp"
  fi
  firewall-cmd -q --permanent --zone="$zone" --add-port="$port/tcp"
  firewall-cmd -q --zone="$zone" --add-port="$port/tcp"
done`,
  iptables: String.raw`${SAVED_IPTABLES_FUNCTION}
rule="-p tcp -m tcp --dport $port -m comment --comment drover-coordinator -j ACCEPT"
reject='-A INPUT (-m comment --comment ("[^"]*"|[^ ]+) )?-j (DROP|REJECT)'
{ saved_iptables || true; } | while read -r tool file; do
  undo "$tool -w -D INPUT $rule"
  undo "sed -i '/--comment drover-coordinator /d' $file"
  at=$($tool -w -S INPUT | grep '^-A' | awk -v reject="$reject" '$0 ~ reject && !at { at = NR } END { print at ? at : NR + 1 }')
  $tool -w -C INPUT $rule 2>/dev/null || $tool -w -I INPUT "$at" $rule
  if grep -qF -- "$rule" "$file"; then continue; fi
  cp -aL "$file" "$file.drover"
  awk -v reject="$reject" -v rule="-A INPUT $rule" '/^\*/ { table = $1 }
    table == "*filter" && !done && !/^#/ && ($0 ~ reject || $1 == "COMMIT") { print rule; done = 1 } { print }' "$file" >"$file.drover"
  sync "$file.drover"
  mv "$file.drover" "$file"
done`,
}

const CLOSE_SCRIPT = `[ ! -f ${UNDO_FILE} ] || sh ${UNDO_FILE} >/dev/null 2>&1; rm -f ${UNDO_FILE}`

/** Closes the port again if no coordinator was installed after all. */
export const closeUnusedPort = async ({ root }: SshHost): Promise<void> => {
  await root.run(`${HOST_LOCK}\n[ -d /opt/drover-coordinator ] || { ${CLOSE_SCRIPT}; }`)
}

/** Opens the coordinator's port in its host's own firewalls, until the coordinator is uninstalled. */
export const openCoordinatorPort = async (
  { progress, ifInterrupted, commandLine }: Session,
  host: SshHost,
  { port, firewalls }: { readonly port: number; readonly firewalls: readonly HostFirewall[] },
): Promise<void> => {
  if (firewalls.length === 0) return
  const what = `port ${String(port)} in ${firewalls.join(' and ')}`
  ifInterrupted(`Drover has opened ${what} on ${host.label}. To close it, run there: sh ${UNDO_FILE}`)
  progress.stage(`Opening ${what} on ${host.label}`)
  const result = await host.root.run(`${HOST_LOCK}
set -e
exec >/dev/null
port=${String(port)}
undo() { grep -qsxF -- "$1" ${UNDO_FILE} || (umask 077 && printf '%s\\n' "$1" >>${UNDO_FILE}); }
${firewalls.map((name) => OPEN_SCRIPTS[name]).join('\n')}`)
  if (result.code !== 0)
    throw new CliError(1, `${host.label}: Drover couldn't open ${what}:${outputExcerpt(result)}`, {
      remedy: `The coordinator wasn't installed. When the cause is fixed, run: ${commandLine}`,
    })
}
