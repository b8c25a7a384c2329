import { canonicalAddress, DroverError, K3S } from '@drover/protocol'
import { parseIpAddr } from '../core/parse/ip-addr.ts'
import type { HostReader } from '../host/host.ts'
import { absolutePath } from '../host/path.ts'
import { DATASTORE } from '../host/read/datastore.ts'
import { AT } from '../host/read/k3s-marks.ts'
import { heldClaim } from './pieces/against-claim.ts'
import { readStood, standAgain, StoodSchema, stopServer } from './pieces/stop-server.ts'
import { blocked, type Check, type StepContext, type StepModule } from './step.ts'

const ASIDE = absolutePath(K3S.movedData)

const hasAddress = async (host: HostReader, ip: string): Promise<boolean> => {
  const { stdout } = await host.tools.read('ip', ['-j', '-d', 'addr'])
  const own = stdout === '' ? [] : parseIpAddr(stdout).flatMap(({ addresses }) => addresses)
  return own.some((one) => canonicalAddress(one.ip) === canonicalAddress(ip))
}

const check = async (host: HostReader, { params }: StepContext<'etcd.leave'>): Promise<Check> => {
  const claim = await heldClaim(host, params)
  if (typeof claim === 'string') return blocked('order.claim', claim)
  if (!(await host.files.has(DATASTORE.folder)))
    return (await host.files.has(AT.wasActive))
      ? { is: 'partial', said: 'it was started but not finished' }
      : { is: 'satisfied', said: 'it has no etcd member' }
  return (await hasAddress(host, params.ip))
    ? blocked('etcd.remove', `this host has ${params.ip} again, so its member can stay: apply the spec again`)
    : { is: 'needed', said: `its etcd member is known at ${params.ip}` }
}

/**
 * Drops the local etcd member of a server whose address has changed, so that it can rejoin with the new
 * address.
 */
export const etcdLeave: StepModule<'etcd.leave'> = {
  kind: 'etcd.leave',
  check,
  note: async (host) => readStood(host, await host.files.has(DATASTORE.folder)),
  apply: async (host, { say }) => {
    say('stopping k3s')
    await stopServer(host)
    if (await host.files.has(DATASTORE.folder)) {
      await host.files.removeTree(ASIDE)
      await host.files.rename(DATASTORE.folder, ASIDE)
    }
    await host.files.remove(AT.wasActive)
    return null
  },
  verify: async (host, context) => {
    const { is, said } = await check(host, context)
    if (is !== 'satisfied') throw new DroverError('step.tool', said)
    return {}
  },
  undo: async (host, { say }, notes) => {
    const was = StoodSchema.parse(notes)
    if (was.db && !(await host.files.has(DATASTORE.folder))) await host.files.rename(ASIDE, DATASTORE.folder)
    await standAgain(host, was, say)
  },
}
