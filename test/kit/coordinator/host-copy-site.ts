import { existsSync, mkdirSync, readdirSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import { dirname, join } from 'node:path'
import { HOST_COPY_LAYOUT, NO_CLUSTER, type Order, type OrderReport, type TypedOrder } from '@drover/protocol'
import { readCopiesFingerprint } from '../../../packages/agent/src/host/read/backup-copies.ts'
import { downloadFile } from '../../../packages/agent/src/host/real/download.ts'
import { sendFile } from '../../../packages/agent/src/host/real/upload.ts'
import { createTransferTicket } from '../../../packages/coordinator/src/hosts/orders/secrets/transfer-ticket.ts'
import {
  type LocalArchive,
  coordinatorArchivesOf,
} from '../../../packages/coordinator/src/backups/archives/local-archives.ts'
import { createHostCopyTasks } from '../../../packages/coordinator/src/backups/host-copies/reconcile-copies.ts'
import { executeStepOnFakeHost } from '../../contracts/step/execute-order.ts'
import { createFakeHostDir, fakeHostAt, removeFakeHostDir } from '../../contracts/step/step-case.ts'
import { withHostOverrides } from '../fake-host/override-host.ts'
import { writeTestArchive } from './archives.ts'
import { startTestCoordinator, type TestCoordinator, type TestCoordinatorOptions } from './coordinator.ts'
import {
  connectHost,
  enrolHost,
  makeScriptedHost,
  reportFacts,
  sendPendingStepResults,
  unstartedOrdersOf,
} from './scripted-host.ts'
import type { ScriptedHost } from './scripted-host-types.ts'

const RECIPIENT = 'age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p'

/** A scripted host that runs the real steps for copies in a folder, and transfers over real HTTPS. */
export type CopyHost = ScriptedHost & {
  readonly root: string
  /** Replaces the host's reports. */
  tamper: (report: OrderReport) => OrderReport
}

/** A listening coordinator whose tasks for copies run only in `pass`. */
export type HostCopySite = {
  coordinator: TestCoordinator
  tasks: ReturnType<typeof createHostCopyTasks>
  readonly hosts: CopyHost[]
}

const listen = async (options: TestCoordinatorOptions): Promise<Omit<HostCopySite, 'hosts'>> => {
  const coordinator = await startTestCoordinator(options)
  await coordinator.app.listen({ host: '127.0.0.1', port: 0 })
  return { coordinator, tasks: createHostCopyTasks() }
}

export const startHostCopySite = async (
  count: number,
  options: TestCoordinatorOptions = {},
): Promise<HostCopySite> => {
  const site: HostCopySite = { ...(await listen(options)), hosts: [] }
  for (let number = 1; number <= count; number += 1) {
    const labels = { role: number === 1 ? 'server' : 'worker' }
    const scripted = makeScriptedHost({
      name: `node-${String(number)}`,
      ip: `10.0.0.1${String(number)}`,
      labels,
    })
    const host: CopyHost = { ...scripted, root: createFakeHostDir(), tamper: (report) => report }
    site.hosts.push(host)
    await enrolHost(site.coordinator, host)
  }
  return site
}

export const removeHostCopySite = async ({ coordinator, hosts }: HostCopySite): Promise<void> => {
  for (const { root } of hosts) removeFakeHostDir(root)
  await coordinator.remove()
}

/** Restarts the coordinator without the backups on its disk, as after a recovery. */
export const restartWithoutBackups = async (site: HostCopySite, online = site.hosts): Promise<void> => {
  const { root, clock } = site.coordinator
  await site.coordinator.stop()
  Object.assign(site, await listen({ root, clock }))
  for (const host of online) await connectHost(site.coordinator, host)
}

/** Adds a backup of the coordinator, a second later than the last. */
export const addCoordinatorBackup = async (
  { coordinator: { root, context, clock } }: HostCopySite,
  options: Parameters<typeof writeTestArchive>[2] = {},
): Promise<LocalArchive> => {
  clock.advance(1000)
  const about = { cluster: null, at: clock.now(), recipients: [RECIPIENT], ...options }
  const archive = await writeTestArchive(join(root, 'test-archives'), context.keys, about)
  coordinatorArchivesOf(context.state).set(archive.manifest.id, archive)
  return archive
}

const execute = async (
  { coordinator }: HostCopySite,
  { root }: CopyHost,
  order: Order,
): Promise<OrderReport> => {
  const { keys } = coordinator.context
  const { port } = coordinator.app.server.address() as AddressInfo
  const served = <T extends { url: string }>(request: T): T => ({
    ...request,
    url: `https://127.0.0.1:${String(port)}${new URL(request.url).pathname}`,
    pin: keys.pin.replace('sha256//', ''),
  })
  const { signal } = new AbortController()
  const host = withHostOverrides(fakeHostAt(root), {
    net: {
      download: (wanted) => {
        mkdirSync(dirname(root + wanted.to), { recursive: true })
        return downloadFile(root, served(wanted), signal)
      },
      send: (file) => sendFile(root, served(file), signal),
    },
  })
  const secrets = { ticket: createTransferTicket(keys.kek, order.id) }
  const end = await executeStepOnFakeHost({ root, order: order as TypedOrder, host, secrets })
  const { type, ...fields } = end
  return { ...fields, order: order.id, attempt: order.attempt, state: type.toLowerCase() } as OrderReport
}

/** Lets the connected hosts run their new orders for copies and report. Returns how many they ran. */
export const runCopyOrders = async (site: HostCopySite): Promise<number> => {
  const { coordinator } = site
  let count = 0
  for (const host of site.hosts.filter(({ id }) => coordinator.hub.session(id) !== undefined)) {
    for (const order of unstartedOrdersOf(coordinator, host).filter(
      ({ cluster }) => cluster === NO_CLUSTER,
    )) {
      host.ledger.push(order)
      host.outbox.set(order.id, host.tamper(await execute(site, host, order)))
      count += 1
    }
    await sendPendingStepResults(coordinator, host)
    host.facts = { ...host.facts, backupCopies: (await readCopiesFingerprint(fakeHostAt(host.root))) as null }
    await reportFacts(coordinator, host, {})
  }
  return count
}

/** Advances the clock, then runs the tasks and the hosts until there are no more orders. */
export const syncCopies = async (site: HostCopySite, afterMs = 1000): Promise<void> => {
  site.coordinator.clock.advance(afterMs)
  for (let idle = 0, passes = 0; idle < 2; passes += 1) {
    if (passes > 30) throw new Error('the orders for copies never end')
    for (const task of site.tasks)
      if ('run' in task) await task.run(site.coordinator.context, new AbortController().signal)
    idle = (await runCopyOrders(site)) === 0 ? idle + 1 : 0
  }
}

/** Returns the ids of the backups that have both files on a host, oldest first. */
export const copiesOn = ({ root }: CopyHost): readonly string[] => {
  const folder = root + HOST_COPY_LAYOUT.copies
  const files = existsSync(folder) ? readdirSync(folder, { recursive: true, encoding: 'utf8' }) : []
  return files
    .filter((file) => file.endsWith('.manifest') && files.includes(file.replace('.manifest', '.tar.age')))
    .map((file) => file.slice(file.lastIndexOf('/') + 1, -'.manifest'.length))
    .toSorted()
}
