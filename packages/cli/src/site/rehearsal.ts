// What keeps a rehearsal's copy apart from the real site, besides the coordinator's own mode.
import { mkdtempSync, rmSync } from 'node:fs'
import { isIP } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { shellQuote } from '@drover/protocol'
import { listWhenRecovered, restoreVolumes } from '../actions/restore-volumes.ts'
import { CONTEXT_VARIABLE } from '../client/profile.ts'
import { confirm } from '../up/apply-plan.ts'
import type { SshHost } from '../up/check-hosts.ts'
import { ipOf } from '../up/choose-addresses.ts'
import type { Session } from '../up/session.ts'
import { requireSuccess } from './backup-source.ts'
import { BLOCK_NETWORK_VOLUMES, describeBlockedVolumes } from './network-volumes.ts'
import type { SiteOptions } from './options.ts'
import { changeSpec, type ClusterOnSite } from './restore-cluster.ts'

const WORKLOADS_WARNING = `With --workloads, the copy's pods run with their real secrets. They may send mail, charge cards, change DNS
records or write to outside databases, as the real ones do. They get no network volumes.\n`

export const confirmWorkloads = async (session: Session, { workloads, yes }: SiteOptions): Promise<void> => {
  if (workloads !== true) return
  session.progress.io.out(WORKLOADS_WARNING)
  if (yes !== true) await confirm(session, 'Start them in the copy?', 'No host was changed.')
}

/** The copy has the real coordinator's key, so it would replace the user's profile and list of servers. */
export const useTemporaryProfile = (): void => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-rehearsal-'))
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
  process.env['DROVER_PROFILE'] = join(folder, 'profile.json')
  process.env[CONTEXT_VARIABLE] = ''
}

const BLOCK_UNIT = 'drover-rehearsal.service'

/** The snapshot lists the real Nodes, which flannel and k3s would contact. */
export const blockRealHosts = async (
  session: Session,
  host: SshHost,
  { io, cluster }: ClusterOnSite,
): Promise<void> => {
  const own = host.facts.addresses.map(ipOf)
  const members = (await io.client().call('cluster.list')).flatMap((one) => one.members.map(({ ip }) => ip))
  const commands = [...new Set([...members, cluster.spec?.vip?.address ?? ''])]
    .filter((ip) => isIP(ip) !== 0 && !own.includes(ip))
    .map((ip) => `ExecStart=ip route replace prohibit ${ip}\n`)
  const unit = `[Unit]
Description=Keeps a rehearsal of Drover away from the real hosts
Before=k3s.service
[Service]
Type=oneshot
ExecStart=true
${commands.join('')}[Install]
WantedBy=multi-user.target
`
  // A repeated command no longer knows the real members.
  const script = `file=/etc/systemd/system/${BLOCK_UNIT}
[ -s $file ] || printf %s ${shellQuote(unit)} >$file
systemctl enable --now ${BLOCK_UNIT}`
  requireSuccess(session, `${host.label} can't block the real hosts`, await host.root.run(script))
}

/** A quota outlasts Helm and Flux, which would create a deleted speaker again. */
const STOP_ANNOUNCEMENTS = `set -e
PATH=$PATH:/usr/local/bin:/opt/bin
k3s kubectl delete daemonset kube-vip -n kube-system --ignore-not-found --cascade=foreground
for space in $(k3s kubectl get daemonsets -A -o wide | awk '/metallb/ && !seen[$1]++ { print $1 }'); do
  k3s kubectl create quota drover-rehearsal -n "$space" --hard=pods=0 --dry-run=client -o yaml | k3s kubectl apply -f -
  k3s kubectl delete pods --all --force -n "$space"
done`

export const startWorkloads = async (session: Session, host: SshHost, site: ClusterOnSite): Promise<void> => {
  const blocked = await host.root.run(BLOCK_NETWORK_VOLUMES)
  requireSuccess(session, "the real site's network volumes can't be blocked, so no pod was started", blocked)
  site.io.out(describeBlockedVolumes(blocked.stdout))
  requireSuccess(
    session,
    "the virtual IP and MetalLB can't be turned off",
    await host.root.run(STOP_ANNOUNCEMENTS),
  )
  await changeSpec(site, (doc) => doc.hasIn(['options']) && doc.deleteIn(['options', 'disable-scheduler']))
}

/** No pod can load a dump, so it is restored as a file, into a claim beside its own. */
export const restoreWithoutPods = async ({ io, cluster: { name } }: ClusterOnSite): Promise<void> => {
  const { volumes } = await listWhenRecovered(io, name, { refresh: 'true' })
  const lost = volumes.filter(({ state, backups }) => state === 'lost' && backups.length > 0)
  const { dump = [], files = [] } = Object.groupBy(lost, ({ backups }) =>
    backups[0]?.mode === 'dump' ? 'dump' : 'files',
  )
  const requests = [
    ...(files.length === 0 ? [] : [{ claims: files.map((one) => one.name) }]),
    ...dump
      .filter((one) => volumes.every((other) => other.name !== `${one.name}-dump`))
      .map((one) => ({ claims: [one.name], as: `${one.name.replace(/.*\//, '')}-dump` })),
  ]
  for (const body of requests) await restoreVolumes(io, name, { body, hasPods: false, yes: true, wait: true })
}
