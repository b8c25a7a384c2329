import { existsSync, globSync, readFileSync } from 'node:fs'
import { findRestic } from '../test/kit/restic.ts'
import { TEST_S3_CREDENTIALS } from '../test/kit/s3/s3-server.ts'
import { type BucketSite, openBucketSite, SERVERS } from '../test/lab/drover/bucket-site.ts'
import { runOn } from '../test/lab/drover/recovery-story.ts'
import { applyObjects, namespaceObject, postgresWorkload } from '../test/lab/drover/volume-lab.ts'
import type { Host } from '../test/lab/host.ts'
import { k3sLabelOf, rowsWithoutLab } from './on-site.ts'
import type { BenchRow } from './row.ts'
import { until } from '../test/lab/until.ts'

const TITLE = 'a lost site and a move'
const VOLUME = '/var/lib/rancher/k3s/storage/*_db_data-orders-0'
const SPEC = `options: { disable: [traefik, metrics-server, servicelb, coredns] }
volumeBackups: { claims: [{ namespace: db, mode: stop }] }
`

const psqlCommand = (query: string): string =>
  `kubectl --request-timeout 10s exec -n db orders-0 -- psql -U postgres -qAtc "${query}"`

const timed = async (work: () => Promise<unknown>): Promise<number> => {
  const start = performance.now()
  await work()
  return (performance.now() - start) / 1000
}

const compare = (name: string, [drover, plain]: readonly [number, number], target: number): BenchRow => ({
  name: `${name} ${plain.toFixed(1)} s`,
  value: `${drover.toFixed(1)} s`,
  ratio: (drover / plain).toFixed(2),
  limit: `${(target * plain).toFixed(1)} s`,
})

const addFiles = (host: Host, prefix: string, size: string): Promise<string> =>
  runOn(host, `cd ${VOLUME}; head -c ${size} /dev/urandom | split -a 3 -d -b 1MB - ${prefix}`)

const runningHostsOf = ({ tour }: BucketSite): readonly Host[] =>
  tour.lab.hosts().filter((host) => host.leader() !== undefined)

const databaseHostOf = async (site: BucketSite): Promise<Host> =>
  site.tour.lab.host(await site.type("kubectl get pod -n db orders-0 -o jsonpath='{.spec.nodeName}'"))

/**
 * Restores the site onto new hosts. Returns the seconds until the plan is shown, and until the database
 * answers.
 */
const loseSite = async (site: BucketSite, prefix: string) => {
  await Promise.all(runningHostsOf(site).map((host) => host.powerCut()))
  const hosts: Host[] = []
  for (const name of SERVERS) hosts.push(await site.addHost({ name: `${prefix}-${name}` }))
  const logins = hosts.map(({ address }) => `root@${address}`).join(' ')
  const command = `drover restore-site ${logins} --from ${site.bucket} --recovery-key-file recovery.key --end-hold --yes`
  const query = `k3s ${psqlCommand('select count(*) from orders')}`
  const answers = async (): Promise<true | null> => (await hosts[0]?.sh(query))?.code === 0 || null
  const began = Date.now() / 1000
  const [output, answer] = await Promise.all([
    site.type(`${command} 2>&1 | while read -r line; do echo "$(date +%s.%1N) $line"; done`),
    timed(() => until('the database', answers, { limitMs: 1_200_000, everyMs: 3000 })),
  ])
  return { plan: Number(/^(\S+) Volumes:/m.exec(output)?.[1]) - began, answer }
}

const measurePlainRestore = async (site: BucketSite, host: Host, restic: string): Promise<number> => {
  await host.writeFile('/root/restic', readFileSync(restic), 0o755)
  const { accessKeyId, secretAccessKey } = TEST_S3_CREDENTIALS
  const keys = `AWS_ACCESS_KEY_ID=${accessKeyId} AWS_SECRET_ACCESS_KEY=${secretAccessKey} RESTIC_PASSWORD=bench`
  const plain = `${keys} /root/restic -q -r s3:${site.endpoint}/backups/plain`
  await runOn(host, `${plain} init && ${plain} backup ${VOLUME}`)
  return timed(() => runOn(host, `${plain} restore latest --target /root/restored`))
}

const measureSite = async (site: BucketSite, restic: string): Promise<readonly BenchRow[]> => {
  await addFiles(await databaseHostOf(site), 'c', '100MB')
  await site.backUp()
  const small = await loseSite(site, 'first')
  const host = await databaseHostOf(site)
  await addFiles(host, 'a', '900MB')
  await site.backUp()
  const plain = site.upSeconds + (await measurePlainRestore(site, host, restic))
  const large = await loseSite(site, 'new')
  return [
    compare('a lost site with 1 GB; drover up and restic', [large.answer, plain], 1.3),
    compare('its plan with 1 GB; with 100 MB', [large.plan, small.plan], 1.5),
  ]
}

/** Returns the seconds for stopping the database, copying its volume with rsync, and starting it. */
const measureRsync = async (site: BucketSite, from: Host, onto: Host): Promise<number> => {
  for (const host of [from, onto]) {
    await host.writeFile('/usr/bin/rsync', readFileSync('/usr/bin/rsync'), 0o755)
    await host.writeFile('/usr/lib/libpopt.so.0', readFileSync(globSync('/usr/lib/*/libpopt.so.0')[0] ?? ''))
  }
  const key = await from.must(
    'ssh-keygen -q -t ed25519 -N "" -f /root/.ssh/id_ed25519; cat /root/.ssh/id_ed25519.pub',
  )
  await onto.must(`echo '${key}' >>/root/.ssh/authorized_keys`)
  await runOn(from, `ssh-keyscan ${onto.address} >/root/.ssh/known_hosts`)
  const scale = 'kubectl scale -n db sts/orders --replicas'
  return timed(async () => {
    await site.type(`${scale} 0; kubectl wait -n db --for delete pod/orders-0 --timeout 2m`)
    await runOn(from, `rsync -a ${VOLUME} ${onto.address}:/root/copy`)
    await site.type(`${scale} 1; kubectl rollout status -n db sts/orders`)
  })
}

const measureMove = async (site: BucketSite): Promise<BenchRow> => {
  const { lab } = site.tour
  const from = await databaseHostOf(site)
  const onto = lab.host(from.name === 'new-two' ? 'new-three' : 'new-two')
  await addFiles(from, 'b', '1GB')
  for (const name of SERVERS)
    await lab.host(`new-${name}`).must('tc qdisc add dev eth0 root tbf rate 100mbit burst 256kb latency 50ms')
  const plain = await measureRsync(site, from, onto)
  const move = `drover volume move home db/data-orders-0 --onto ${onto.name} --yes --wait`
  const change = `ssh -n root@${from.address} 'for file in ${VOLUME}/[ab]?00; do head -c 1MB /dev/urandom >$file; done'`
  const output = await site.type(`${move} | while read -r line; do
  echo "$(date +%s.%1N) $line"
  case "$line" in *'send the files'*' done') ${change} ;; esac
done`)
  const timeOf = (line: string): number => Number(new RegExp(`^(\\S+) .*${line}$`, 'm').exec(output)?.[1])
  const pause = timeOf('are ready.') - timeOf('receive the files.* done')
  if (Number.isNaN(pause)) throw new Error(`the move has failed:\n${output}`)
  return compare('the pause in moving 2 GB; rsync', [pause, plain], 0.5)
}

export const measureLosses = async (): Promise<readonly BenchRow[]> => {
  const skipped = rowsWithoutLab(TITLE)
  const restic = findRestic()
  if (skipped !== null) return skipped
  if (restic === null || !existsSync('/usr/bin/rsync') || process.env['K3S_IMAGES'] === undefined)
    return [{ name: TITLE, value: 'needs restic, rsync, K3S_BIN and K3S_IMAGES' }]
  const site = await openBucketSite('bench-losses', SPEC)
  try {
    await applyObjects(site.tour.lab.host('one'), [
      namespaceObject('db'),
      postgresWorkload('db', 'orders', 'two'),
    ])
    await site.awaitOutput(
      psqlCommand('create table if not exists orders (n serial primary key); select 42'),
      /^42$/m,
    )
    const rows = [...(await measureSite(site, restic)), await measureMove(site)]
    return rows.map((row) => ({ ...row, k3s: k3sLabelOf(site.tour) }))
  } finally {
    await site.tour.close()
  }
}
