import { mkdirSync } from 'node:fs'
import { readLedger } from '../../ledger.ts'
import { ensureNodePassword } from '../agent/credentials.ts'
import { createObjectStore } from '../api/objects.ts'
import { caHashOf } from '../config/token.ts'
import type { K3sOptions } from '../config/options.ts'
import { saveBootstrap } from '../datastore/bootstrap.ts'
import { migrateToEtcd } from '../datastore/migrate.ts'
import { clearOwnAlarmOrExit } from '../etcd/alarms.ts'
import type { EtcdServer } from '../etcd/server.ts'
import { runLearnerPromotion } from '../etcd/promote.ts'
import { chooseNodeIp } from '../kubelet/addresses.ts'
import { openDummyPorts } from '../kubelet/ports.ts'
import { unpackRelease } from '../kubelet/side-effects.ts'
import { FatalError } from '../log.ts'
import { waitForTokenFiles } from '../token-files.ts'
import { longVersion, pause, type FakeK3sContext } from '../context.ts'
import { handleApiRequest } from './apiserver.ts'
import { bootstrapServer, hasDatastore, type BootstrapInput } from './bootstrap-server.ts'
import { identify } from './identity.ts'
import { writeKubeconfig } from './kubeconfig.ts'
import { listenTls } from './listener.ts'
import { watchManifests } from './manifests.ts'
import { verifyOrStoreNodePassword } from './node-password.ts'
import { watchNodes } from './node-lifecycle.ts'
import { joinOwnCluster, runOwnNode } from './own-node.ts'
import { validateResetFlags, resetCluster } from './reset.ts'
import { seedObjects } from './seed-objects.ts'
import { makeServingCertificate } from './serving.ts'
import type { ServerState } from './state.ts'
import { handleSupervisorRequest } from './supervisor.ts'
import { readSecrets, type ServerSecrets, writePasswdFile, writeTokens } from './tokens.ts'

function recordWipe(context: FakeK3sContext): void {
  const last = readLedger(context.paths.ledger).findLast((line) =>
    ['initialised', 'member-added', 'wiped'].includes(line.event),
  )
  if (last !== undefined && last.event !== 'wiped' && !hasDatastore(context))
    context.note({ event: 'wiped', role: 'server' })
}

function makeFolders(context: FakeK3sContext, secrets: ServerSecrets): void {
  for (const folder of ['cred', 'etc', 'manifests', 'static/charts', 'tls/temporary-certs'])
    mkdirSync(`${context.paths.server}/${folder}`, { recursive: true, mode: 0o700 })
  writePasswdFile(context, secrets)
  context.reached('tls-made')
}

async function openSupervisor(state: ServerState): Promise<void> {
  const names = [
    state.nodeIp,
    ...state.options.all('tls-san'),
    ...state.options.all('node-external-ip'),
    state.options.one('advertise-address') ?? '',
  ]
  const tls = await makeServingCertificate(state.context, state.pki, names)
  await listenTls(6443, { ...tls, clientCa: state.pki.client.certificate }, async (call, subject) => {
    const identity = identify(call, subject, state.secrets)
    return (await handleSupervisorRequest(state, call, identity)) ?? handleApiRequest(state, call, identity)
  }).catch((error: unknown) => {
    const used = error instanceof Error && 'code' in error && error.code === 'EADDRINUSE'
    throw used
      ? new FatalError(
          'Error: preparing server: failed to start supervisor listener: listen tcp :6443: bind: address already in use',
        )
      : error
  })
}

async function startApi(state: ServerState): Promise<void> {
  const { context } = state
  context.log(
    'info',
    'Polling for API server readiness: GET /readyz failed: the server is currently unable to handle the request',
  )
  await pause(context, context.settings.apiMs)
  await seedObjects(state)
  await openDummyPorts(6444, 10257)
  state.phase.api = true
  state.phase.core = true
  await verifyOrStoreNodePassword(state, context.node, ensureNodePassword(context))
  context.log('info', 'Kube API server is now running')
}

async function save(state: ServerState, fresh: boolean): Promise<void> {
  const { context, etcd, pki, secrets, store } = state
  context.reached('before-bootstrap-save')
  await saveBootstrap(context, store, secrets.server)
  if (fresh)
    context.note({ event: 'initialised', caHash: caHashOf(pki.server.certificate), datastore: store.kind })
  if (etcd !== undefined)
    context.log('info', 'Opening etcd client connection with endpoints [https://127.0.0.1:2379]')
  context.reached('bootstrap-saved')
}

function writeCredentials(state: ServerState, secrets: ServerSecrets): void {
  writeTokens(state.context, secrets, { ca: state.pki.server.certificate, ip: state.nodeIp })
  writeKubeconfig(state.context, state.options, state.nodeIp)
  state.context.reached('kubeconfig-written')
}

/** Starts the etcd member. A learner waits here until it is promoted. */
async function runEtcd(context: FakeK3sContext, etcd: EtcdServer): Promise<void> {
  await etcd.up()
  const last = readLedger(context.paths.ledger).findLast(
    (line) => line.event === 'member-added' || line.event === 'promoted',
  )
  if (last?.event === 'member-added') context.note({ event: 'promoted', name: etcd.self.name })
  context.log('info', 'ETCD server is now running')
}

/**
 * With etcd, the tokens and kubeconfig are written before the datastore is up. With SQLite the datastore
 * comes first.
 */
async function openDatastore(state: ServerState, secrets: ServerSecrets, fresh: boolean): Promise<void> {
  if (state.etcd === undefined) {
    await save(state, fresh)
    state.context.log('info', 'ETCD server is now running')
    writeCredentials(state, secrets)
    return
  }
  writeCredentials(state, secrets)
  await runEtcd(state.context, state.etcd)
  if (!fresh) await clearOwnAlarmOrExit(state.etcd)
  if (fresh) await migrateToEtcd(state.context, state.store)
  state.context.reached('datastore-made')
  await save(state, fresh)
  void runLearnerPromotion(state.etcd)
}

async function run(from: BootstrapInput, ready: () => void): Promise<void> {
  const { context, options, nodeIp, secrets } = from
  const { store, pki, etcd, fresh } = await bootstrapServer(from)
  makeFolders(context, secrets)
  const leads = etcd === undefined ? async () => true : etcd.leads
  const state: ServerState = {
    context,
    options,
    store,
    objects: createObjectStore(store),
    pki,
    nodeIp,
    secrets,
    etcd,
    leads,
    phase: { api: false, core: false },
  }
  const startAll = async (): Promise<void> => {
    await openSupervisor(state)
    await joinOwnCluster(state)
    await openDatastore(state, secrets, fresh)
    await startApi(state)
    context.reached('before-ready')
    context.log('info', 'k3s is up and running')
    ready()
    void watchNodes(state)
    void watchManifests(state)
    await runOwnNode(state)
  }
  await (etcd === undefined ? startAll() : Promise.race([startAll().then(() => etcd.broken), etcd.broken]))
}

/**
 * Runs a server, and calls `ready` when it would signal READY. The Node registers and becomes Ready
 * afterwards.
 */
export async function runServer(
  context: FakeK3sContext,
  options: K3sOptions,
  ready: () => void,
): Promise<void> {
  validateResetFlags(options)
  if (options.on('cluster-reset'))
    return resetCluster({
      context,
      options,
      nodeIp: chooseNodeIp(options),
      secrets: readSecrets(context, options),
    })
  recordWipe(context)
  context.note({ event: 'start', role: 'server', pid: process.pid })
  if (unpackRelease(context)) await pause(context, context.settings.unpackMs)
  context.reached('unpacked')
  await waitForTokenFiles(context, options)
  const nodeIp = chooseNodeIp(options)
  context.log('info', `Starting k3s ${longVersion(context.version)}`)
  await run({ context, options, nodeIp, secrets: readSecrets(context, options) }, ready)
}
