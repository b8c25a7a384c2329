import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import type { DatabaseSync } from 'node:sqlite'
import { DROVER_LAYOUT, K3S_LAYOUT } from '@drover/protocol'
import { serverStartModeOf } from '../host-model/k3s.ts'
import { renderKubeconfig } from '../k3s-double/src/server/kubeconfig.ts'
import { initSimEtcd } from './sim-etcd.ts'
import { SIM_CERTIFICATE } from './sim-objects.ts'
import type { FakeHostState } from './host-state.ts'

const put = (root: string, path: string, text: string): void => {
  mkdirSync(dirname(`${root}${path}`), { recursive: true })
  writeFileSync(`${root}${path}`, text, { mode: 0o600 })
}

/**
 * Loads SQLite on first use. The crash tests bundle this module into a V8 startup snapshot, which can't
 * contain SQLite.
 */
const openDatabase = (path: string): DatabaseSync =>
  new (process.getBuiltinModule('node:sqlite').DatabaseSync)(path)

const KUBECONFIG = renderKubeconfig({
  url: 'https://127.0.0.1:6443',
  ca: SIM_CERTIFICATE,
  cert: 'cert',
  key: 'key',
})

const SHIM = `${K3S_LAYOUT.data}/data/0a1b2c/bin/containerd-shim-runc-v2`

/**
 * Creates what a running k3s leaves on a host besides its datastore: kubelet directories, a pod's shim,
 * mounts, links and iptables rules.
 */
const leaveTraces = (root: string, state: FakeHostState): void => {
  put(root, SHIM, 'shim')
  put(root, '/etc/rancher/node/password', 'node-password')
  put(root, '/run/flannel/subnet.env', 'FLANNEL_MTU=1450')
  put(root, '/var/lib/cni/networks/cbr0/10.42.0.2', 'pod')
  for (const folder of [
    '/run/k3s/containerd',
    '/var/lib/kubelet/pods/a',
    '/var/log/pods',
    '/var/log/containers',
    '/sys/class/net/cni0',
    '/sys/class/net/flannel.1',
  ]) {
    mkdirSync(`${root}${folder}`, { recursive: true })
  }
  const mounts = ['/run/k3s/containerd', '/var/lib/kubelet/pods/a']
  state.mounts = [...state.mounts.filter((point) => !mounts.includes(point)), ...mounts]
  state.iptables =
    '*nat\n:KUBE-SERVICES - [0:0]\n:OWN - [0:0]\n-A KUBE-SERVICES -j ACCEPT\n-A OWN -j ACCEPT\nCOMMIT\n'
  if (state.processes.some((one) => one.exe === SHIM)) return
  state.processes.push(
    { pid: 4000, parent: 1, exe: SHIM, cgroup: '/kubepods' },
    { pid: 4001, parent: 4000, exe: '/pause', cgroup: '/kubepods' },
  )
}

/** Creates a closed kine database with three objects, one of them deleted, and one row that isn't an object. */
const makeDatabase = (folder: string): void => {
  mkdirSync(folder, { recursive: true, mode: 0o700 })
  const database = openDatabase(`${folder}/state.db`)
  database.exec(`CREATE TABLE kine (id INTEGER PRIMARY KEY AUTOINCREMENT, name TEXT, created INTEGER, deleted INTEGER, value BLOB);
    INSERT INTO kine (name, created, deleted, value) VALUES ('compact_rev_key', 1, 0, ''), ('/registry/configmaps/default/a', 1, 0, '1'),
    ('/registry/configmaps/default/b', 1, 0, '1'), ('/registry/secrets/default/c', 1, 0, '1'), ('/registry/configmaps/default/a', 0, 0, '2'), ('/registry/configmaps/default/b', 0, 1, '')`)
  database.close()
}

const DB = `${K3S_LAYOUT.data}/server/db`

/**
 * Completes k3s's migration from SQLite by moving all objects to etcd and renaming the SQLite file. Like k3s,
 * it doesn't resume an interrupted migration.
 */
const finishMigration = (root: string, state: FakeHostState): void => {
  if (state.etcd === null || !existsSync(`${root}${DB}/state.db`) || !existsSync(`${root}${DB}/etcd/member`))
    return
  if (state.etcd.cut) return void state.ledger.push('empty etcd')
  const database = openDatabase(`${root}${DB}/state.db`)
  const rows = database.prepare(`${LIVE} ORDER BY name`).all()
  database.close()
  state.etcd.keys = rows.map((row) => String(row['name']))
  renameSync(`${root}${DB}/state.db`, `${root}${DB}/state.db.migrated`)
  state.ledger.push('move to etcd')
}

const LIVE =
  "SELECT DISTINCT name FROM kine AS k WHERE name LIKE '/registry/%' AND (SELECT deleted FROM kine WHERE name = k.name ORDER BY id DESC LIMIT 1) = 0"

/**
 * Marks a running SQLite-to-etcd migration as interrupted. The next start uses the incomplete etcd as if the
 * migration had finished.
 */
export const interruptEtcdMigration = (root: string, state: FakeHostState): void => {
  if (state.etcd !== null && existsSync(`${root}${DB}/state.db`)) state.etcd.cut = true
}

/**
 * Creates a server's datastore at startup. If a SQLite datastore exists already, this creates the etcd that
 * k3s migrates to before it is up.
 */
const initialise = (root: string, state: FakeHostState): void => {
  const dropIn = readFileSync(`${root}${K3S_LAYOUT.dropIn}`, 'utf8')
  const mode = serverStartModeOf(dropIn, { begun: existsSync(`${root}${DB}/etcd/member`), tombstone: false })
  const isFirst = !existsSync(`${root}${DB}`)
  if (mode === 'member' || (!isFirst && (mode === 'sqlite' || !existsSync(`${root}${DB}/state.db`)))) return
  if (mode === 'sqlite') makeDatabase(`${root}${DB}`)
  else initSimEtcd(root, state, dropIn)
  if (!isFirst) return
  if (mode !== 'join') state.ledger.push('initialise')
  put(root, `${K3S_LAYOUT.data}/server/tls/server-ca.crt`, 'ca')
}

/** Moves a removed member's data to a backup folder, and joins as a new member. */
const rejoin = (root: string, state: FakeHostState): void => {
  state.ledger.push('rejoin')
  state.isRemoved = false
  renameSync(`${root}${DB}/etcd`, `${root}${DB}/etcd-backup-1`)
  initSimEtcd(root, state, readFileSync(`${root}${K3S_LAYOUT.dropIn}`, 'utf8'))
  const own = state.etcd?.members ?? []
  put(root, `${DB}/etcd/name`, own[0]?.name ?? '')
  for (const members of Object.values(state.etcdPeers)) members.push(...own)
}

/** Simulates what a k3s process writes immediately after it starts. */
export const beginK3sStart = (root: string, state: FakeHostState, name: string): void => {
  state.ledger.push(name === 'k3s' ? 'start server' : 'start agent')
  if (name === 'k3s') (existsSync(`${root}${DB}/etcd/tombstone`) ? rejoin : initialise)(root, state)
}

/**
 * Simulates k3s becoming ready: writes its kubeconfig, its runtime files, and the file with which the unit's
 * ExecStartPost records that k3s has been active.
 */
export const finishK3sStart = (root: string, state: FakeHostState, name: string): void => {
  if (name === 'k3s') {
    finishMigration(root, state)
    put(root, K3S_LAYOUT.kubeconfig, KUBECONFIG)
  }
  leaveTraces(root, state)
  put(root, DROVER_LAYOUT.wasActive, '')
}

/**
 * True if the failure that the test injected stops k3s from starting. A "no bootstrap data" failure, as after
 * an interrupted first start, ends once the data has been moved away.
 */
export const isK3sStartBlocked = (root: string, state: FakeHostState): boolean => {
  if (state.startFault === null) return false
  if (!state.startFault.includes('no bootstrap data')) return true
  return !state.ledger.includes('cured') && !cured(root, state)
}

const cured = (root: string, state: FakeHostState): boolean => {
  const isFresh =
    existsSync(`${root}${K3S_LAYOUT.data}/server/db`) &&
    state.ledger.filter((line) => line === 'initialise').length > 1
  if (isFresh) state.ledger.push('cured')
  return isFresh
}

/** Deletes a network link of the fake host. */
export const deleteNetworkLink = (root: string, name: string): void =>
  rmSync(`${root}/sys/class/net/${name}`, { recursive: true, force: true })
