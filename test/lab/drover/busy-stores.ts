// Three applications under load whose data is more than one well-known folder, beside a pod that mounts `/`.
// Each moves amounts between accounts, and counts the transfers that it has acknowledged.
import { join } from 'node:path'
import {
  buildImages,
  buildRedisImage,
  POSTGRES_IMAGE,
  preloadImages,
  PROGRAMS_IMAGE,
  REDIS_IMAGE,
} from '../applications/images.ts'
import type { Host } from '../host.ts'
import { enrolHosts, importK3s, installDrover, type RecoveryLab, runOn } from './recovery-story.ts'
import { applyHome, applyObjects, claimObject, importRestic, inPod, namespaceObject } from './volume-lab.ts'

export const STORES = ['postgres', 'redis', 'unknown'] as const
export type Store = (typeof STORES)[number]

const PSQL = 'psql -U postgres -h 127.0.0.1 -At'

/** Frequent checkpoints make its two claims depend on each other within seconds. */
const POSTGRES = `run() { setpriv --reuid 999 --regid 999 --clear-groups "$@"; }
  [ -f /data/ready ] || { rm -rf /data/pg /wal/pg; run initdb --no-locale -A trust --wal-segsize 2 -D /data/pg --waldir /wal/pg; }
  rm -f /data/pg/postmaster.pid
  run pg_ctl -D /data/pg -o '-h 127.0.0.1 -c jit=off -c max_wal_size=32MB -c min_wal_size=32MB' -w start
  [ -f /data/ready ] || { pgbench -U postgres -h 127.0.0.1 -i postgres && touch /data/ready; }
  while ${PSQL} -c checkpoint; do sleep 3; done &
  exec pgbench -U postgres -h 127.0.0.1 -n -R 50 -T 86400 postgres`

const TRANSFER = `redis.call('hincrby', 'accounts', math.random(1000), 7)
  redis.call('hincrby', 'accounts', math.random(1000), -7) return redis.call('incr', 'count')`

const REDIS = `redis-server --dir /data --appendonly yes --appendfsync always --save '' --daemonize yes
  until redis-cli ping | grep PONG; do sleep 0.2; done
  [ "$(redis-cli exists filler)" = 1 ] || head -c 5M /dev/urandom | redis-cli -x set filler
  redis-cli set started "$(redis-cli incrby count 0)"
  redis-cli -r -1 -i 0.5 bgrewriteaof >/dev/null &
  exec redis-cli -r -1 -i 0.02 eval "${TRANSFER}" 0 >/dev/null`

/** Keeps debits and credits in two files, which it overwrites in place after writing a journal. */
const UNKNOWN = `const fs = require('node:fs')
  const [PAGE, PAGES] = [4096, 5000]
  const open = (name, bytes) => {
    if (!fs.existsSync('/data/' + name)) fs.writeFileSync('/data/' + name, Buffer.alloc(bytes))
    return fs.openSync('/data/' + name, 'r+')
  }
  const [journal, ...sides] = [open('intent', 40), open('debits', PAGE * PAGES), open('credits', PAGE * PAGES)]
  const read = (file, at, count) => { const got = new Float64Array(count); fs.readSync(file, got, 0, 8 * count, at); return got }
  const write = (file, at, values) => { fs.writeSync(file, new Float64Array(values), 0, 8 * values.length, at); fs.fdatasyncSync(file) }
  const apply = ([, ...entries]) => sides.forEach((file, side) => write(file, entries[2 * side] * PAGE, [entries[2 * side + 1]]))
  let last = read(journal, 0, 5)
  const [started] = last
  apply(last)
  setInterval(() => {
    const entries = sides.flatMap((file) => { const page = Math.floor(Math.random() * PAGES); return [page, read(file, page * PAGE, 1)[0] + 1] })
    write(journal, 0, (last = [last[0] + 1, ...entries]))
    apply(last)
  }, 20)
  const sumOf = (file) => Array.from({ length: PAGES }, (_, page) => read(file, page * PAGE, 1)[0]).reduce((a, b) => a + b)
  require('node:http').createServer((_, response) => response.end(sides.every((file) => sumOf(file) === last[0]) + ' ' + last[0] + ' ' + started)).listen(8080)`

/** Each prints whether the accounts balance, the number of transfers, and how many it had at its start. */
const CHECKS: Record<Store, string> = {
  postgres: `test -f /data/ready; ${PSQL} -F ' ' -c "select (count(distinct total) = 1)::text, (select count(*) from pgbench_history),
    (select count(*) from pgbench_history where mtime < pg_postmaster_start_time()) from (
    select sum(abalance) total from pgbench_accounts union all select sum(tbalance) from pgbench_tellers union all
    select sum(bbalance) from pgbench_branches union all select coalesce(sum(delta), 0) from pgbench_history) sums"`,
  redis: `grep -q ^redis-cli /proc/1/comm; redis-cli -e eval "local sum = 0 for _, value in ipairs(redis.call('hvals', 'accounts')) do sum = sum + value end
    return tostring(sum == 0) .. ' ' .. redis.call('get', 'count') .. ' ' .. redis.call('get', 'started')" 0`,
  unknown: `${process.execPath} -e "fetch('http://127.0.0.1:8080').then((answer) => answer.text()).then(console.log)"`,
}

const deploymentOf = (name: string, container: object, volumes: readonly { readonly name: string }[]) => {
  const volumeMounts = volumes.map((volume) => ({ name: volume.name, mountPath: `/${volume.name}` }))
  const spec = {
    terminationGracePeriodSeconds: 0,
    nodeSelector: { stores: 'true' },
    containers: [{ name, imagePullPolicy: 'Never', volumeMounts, ...container }],
    volumes,
  }
  return {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { namespace: 'stores', name },
    spec: {
      strategy: { type: 'Recreate' },
      selector: { matchLabels: { app: name } },
      template: { metadata: { labels: { app: name } }, spec },
    },
  }
}

export const storeObjects = (
  name: string,
  container: object,
  folders: readonly string[],
): readonly object[] => [
  ...folders.map((folder) => claimObject('stores', `${name}-${folder}`)),
  deploymentOf(
    name,
    container,
    folders.map((folder) => ({ name: folder, persistentVolumeClaim: { claimName: `${name}-${folder}` } })),
  ),
]

/** Like a storage driver or a monitoring agent, it inherits every mount of the kubelet. */
const bystander = () => {
  const volumeMounts = [{ name: 'host', mountPath: '/host', mountPropagation: 'HostToContainer' }]
  const root = { name: 'host', hostPath: { path: '/' } }
  return deploymentOf('bystander', { image: REDIS_IMAGE, command: ['sleep', '1d'], volumeMounts }, [root])
}

/** Throws if the application doesn't answer within five minutes. */
export const checkStore = async (server: Host, store: Store) => {
  const [isBalanced, count, atStart] = (await inPod(server, `stores/deploy/${store}`, CHECKS[store]))
    .trim()
    .split(' ')
  return { isBalanced: isBalanced === 'true', count: Number(count), atStart: Number(atStart) }
}

/** Creates the cluster `home` with the default backups, and starts the load on its agent `two`. */
export const startBusyStores = async (site: RecoveryLab, restic: string): Promise<void> => {
  const one = site.lab.host('one')
  const hosts = site.lab.hosts()
  const images = {
    ...(await buildImages(site.work)),
    'redis.tar': await buildRedisImage(join(site.work, 'redis')),
  }
  const agents = hosts.filter((host) => host.name !== 'one')
  await Promise.all([installDrover(site, one), ...agents.map((host) => preloadImages(host, images))])
  await runOn(one, `drover init --advertise https://${one.address}:8443 --recovery-key-file recovery.key`)
  await Promise.all([importK3s(site, one), importRestic(one, restic), enrolHosts(one, hosts)])
  await applyHome(site, "agents: { names: [two], labels: { stores: 'true' } }", [
    'traefik',
    'servicelb',
    'coredns',
  ])
  await applyObjects(one, [
    namespaceObject('stores'),
    ...storeObjects('postgres', { image: POSTGRES_IMAGE, command: ['sh', '-ec', POSTGRES] }, ['data', 'wal']),
    ...storeObjects('redis', { image: REDIS_IMAGE, command: ['sh', '-ec', REDIS] }, ['data']),
    ...storeObjects('unknown', { image: PROGRAMS_IMAGE, args: ['-e', UNKNOWN] }, ['data']),
    bystander(),
  ])
  for (const store of STORES) await checkStore(one, store)
  await inPod(one, 'stores/deploy/bystander', 'grep -q local-volume /proc/self/mountinfo')
}
