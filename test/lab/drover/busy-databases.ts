// PostgreSQL, MariaDB and SQLite under load, whose accounts must balance in every consistent copy.
import { join } from 'node:path'
import {
  buildImages,
  buildMariadbImage,
  MARIADB_IMAGE,
  POSTGRES_IMAGE,
  preloadImages,
  PROGRAMS_IMAGE,
} from '../applications/images.ts'
import type { Host } from '../host.ts'
import { enrolHosts, importK3s, installDrover, type RecoveryLab, runOn } from './recovery-story.ts'
import { applyHome, applyObjects, claimObject, importRestic, inPod, namespaceObject } from './volume-lab.ts'

export const STORAGE = '/var/lib/rancher/k3s/storage'
export const DATABASES = ['postgres', 'mariadb', 'sqlite'] as const
export type Database = (typeof DATABASES)[number]

/** About 100 MB, with 200 transactions a second. A checkpoint every 30 s makes a live copy fail sooner. */
const POSTGRES_LOAD = `until pg_isready; do sleep 1; done
  pgbench -U postgres -i -s 6 && exec pgbench -U postgres -c 2 -R 200 -T 86400`

const SQLITE_LOAD = `const { DatabaseSync } = require('node:sqlite')
  const db = new DatabaseSync('/data/bank.db')
  db.exec(\`pragma journal_mode = wal; pragma synchronous = normal;
    create table accounts (id integer primary key, balance, filler);
    with recursive n(id) as (select 1 union all select id + 1 from n limit 100000)
    insert into accounts select id, 0, randomblob(1000) from n; pragma wal_checkpoint(truncate)\`)
  const add = db.prepare('update accounts set balance = balance + ? where id = ?')
  const any = () => 1 + Math.floor(Math.random() * 100000)
  setInterval(() => { db.exec('begin'); add.run(7, any()); add.run(-7, any()); db.exec('commit') }, 5)
  require('node:http').createServer((_, response) => response.end()).listen(8080)`

const mariadbServer = (folder: string) =>
  `mariadbd --no-defaults --user=root --datadir=${folder}/db --skip-networking --socket=/tmp/socket --innodb-log-file-size=32M`
const MARIADB_CLIENT = 'mariadb --no-defaults -N -S /tmp/socket'

const MARIADB_LOAD = `mariadb-install-db --no-defaults --force --basedir=/usr --datadir=/data/db --innodb-log-file-size=32M
  ${mariadbServer('/data')} &
  until ${MARIADB_CLIENT} -e 'create database bank'; do sleep 1; done
  ${MARIADB_CLIENT} bank --delimiter=// -e "
    create table accounts (id int primary key, balance int, filler blob) select seq id, 0 balance, random_bytes(800) filler from seq_1_to_100000//
    begin not atomic declare account int; loop
      start transaction;
      set account = 1 + floor(rand() * 100000); update accounts set balance = balance + 7 where id = account;
      set account = 1 + floor(rand() * 100000); update accounts set balance = balance - 7 where id = account;
      commit; do sleep(0.004);
    end loop; end//"`

const CHECKS = {
  mariadb: (folder: string) => `${mariadbServer(folder)} 2>/tmp/log &
    until ${MARIADB_CLIENT} -e 'do 1' 2>/dev/null; do
      grep -qE 'Aborting|got signal' /tmp/log && { echo "it doesn't start"; kill -9 $! || true; exit; }; sleep 0.2
    done
    ${MARIADB_CLIENT} bank 2>&1 -e "select if(sum(balance) = 0 and count(*) = 100000, 'good', 'wrong sums') from accounts" || true
    kill -9 $!; wait || true`,
  postgres: (folder: string) => `cd ${folder}/pg; rm -f postmaster.pid
    run() { setpriv --reuid 999 --regid 999 --clear-groups "$@"; }
    run pg_ctl -D . -o '-c fsync=off' -l /tmp/log -w start >/dev/null || { echo "it doesn't start"; exit; }
    psql -U postgres -h 127.0.0.1 -At 2>&1 -c "select case when count(distinct total) = 1 then 'good' else 'wrong sums' end from (
      select sum(abalance) total from pgbench_accounts union all select sum(tbalance) from pgbench_tellers union all
      select sum(bbalance) from pgbench_branches union all select sum(delta) from pgbench_history) sums" || true
    run pg_ctl -D . -m immediate -w stop >/dev/null`,
  sqlite: (folder: string) => `${process.execPath} --no-warnings -e "
    const db = new (require('node:sqlite').DatabaseSync)('${folder}/bank.db')
    const first = (query) => Object.values(db.prepare(query).get())[0]
    const isGood = first('pragma integrity_check') === 'ok' && first('select sum(balance) from accounts') === 0
    console.log(isGood ? 'good' : 'wrong sums')" 2>&1 || true`,
}

const volumeOf = (name: string, node: string) => [
  {
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name },
    spec: {
      storageClassName: 'manual',
      capacity: { storage: '1Gi' },
      accessModes: ['ReadWriteOnce'],
      local: { path: `${STORAGE}/${name}` },
      nodeAffinity: {
        required: {
          nodeSelectorTerms: [
            { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [node] }] },
          ],
        },
      },
    },
  },
  claimObject('bank', name, { storageClassName: 'manual', volumeName: name }),
]

const podOf = (name: string, spec: { readonly containers: readonly object[] }) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { namespace: 'bank', name },
  spec: { ...spec, containers: spec.containers.map((one) => ({ imagePullPolicy: 'Never', ...one })) },
})

const withClaim = (claimName: string, main: object, ...others: readonly object[]) => ({
  volumes: [{ name: 'data', persistentVolumeClaim: { claimName } }],
  containers: [{ name: 'main', volumeMounts: [{ name: 'data', mountPath: '/data' }], ...main }, ...others],
})

const environmentOf = (variables: Record<string, string>) =>
  Object.entries(variables).map(([name, value]) => ({ name, value }))

/** The volumes' folders must exist on that Node. Each probe fails after Kubernetes's default of one second. */
const busyDatabaseObjects = (node: string): readonly object[] => {
  const env = environmentOf({
    PGDATA: '/data/pg',
    PGHOST: '127.0.0.1',
    PGUSER: 'postgres',
    POSTGRES_HOST_AUTH_METHOD: 'trust',
  })
  const probe = { periodSeconds: 2, initialDelaySeconds: 60 }
  const checker = (name: Database, image: string) =>
    podOf(`check-${name}`, {
      nodeName: node,
      volumes: [{ name: 'all', hostPath: { path: STORAGE } }],
      containers: [
        { name, image, command: ['sleep', '1d'], volumeMounts: [{ name: 'all', mountPath: '/all' }] },
      ],
    } as { containers: object[] })
  const postgres = {
    image: POSTGRES_IMAGE,
    env,
    args: ['postgres', '-c', 'checkpoint_timeout=30s', '-c', 'max_wal_size=96MB'],
    livenessProbe: { exec: { command: ['pg_isready'] }, ...probe },
  }
  const load = { name: 'load', image: POSTGRES_IMAGE, env, command: ['sh', '-c', POSTGRES_LOAD] }
  const sqlite = {
    image: PROGRAMS_IMAGE,
    args: ['-e', SQLITE_LOAD],
    livenessProbe: { httpGet: { port: 8080 }, ...probe },
  }
  return [
    namespaceObject('bank'),
    ...DATABASES.flatMap((name) => volumeOf(name, node)),
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { namespace: 'bank', name: 'default' } },
    podOf('postgres', withClaim('postgres', postgres, load)),
    podOf('mariadb', withClaim('mariadb', { image: MARIADB_IMAGE, command: ['sh', '-c', MARIADB_LOAD] })),
    podOf('sqlite', withClaim('sqlite', sqlite)),
    checker('postgres', POSTGRES_IMAGE),
    checker('mariadb', MARIADB_IMAGE),
    checker('sqlite', PROGRAMS_IMAGE),
  ]
}

const waitForLoad = async (server: Host): Promise<void> => {
  await inPod(
    server,
    'bank/postgres',
    'psql -U postgres -Atc "select 1 from pgbench_history limit 1" | grep 1',
  )
  await inPod(
    server,
    'bank/mariadb',
    `${MARIADB_CLIENT} -e 'select 1 from bank.accounts where balance > 0 limit 1' | grep 1`,
  )
  await inPod(server, 'bank/sqlite', 'test "$(stat -c %s /data/bank.db)" -gt 90000000')
}

export const setVolumeBackups = (site: RecoveryLab, settings: string): Promise<string> =>
  applyHome(site, `volumeBackups: ${settings}`, ['traefik', 'servicelb', 'coredns', 'local-storage'])

/** Creates the cluster `home` on the host `one`, without backups, and starts the load. */
export const startBusyDatabases = async (site: RecoveryLab, restic: string): Promise<void> => {
  const one = site.lab.host('one')
  const images = {
    ...(await buildImages(site.work)),
    'mariadb.tar': await buildMariadbImage(join(site.work, 'mariadb')),
  }
  await Promise.all([installDrover(site, one), preloadImages(one, images)])
  await runOn(one, `drover init --advertise https://${one.address}:8443 --recovery-key-file recovery.key`)
  await Promise.all([importK3s(site, one), importRestic(one, restic), enrolHosts(one, [one])])
  await setVolumeBackups(site, 'false')
  await one.must(`mkdir -p ${STORAGE}; cd ${STORAGE}; mkdir -m 777 ${DATABASES.join(' ')}`)
  await applyObjects(one, busyDatabaseObjects('one'))
  await waitForLoad(one)
}

/** Starts a database on a folder below `STORAGE`. Returns `good`, or what is wrong. */
export const checkCopy = async (server: Host, database: Database, folder: string): Promise<string> =>
  (await inPod(server, `bank/check-${database}`, CHECKS[database](`/all/${folder}`))).trim()
