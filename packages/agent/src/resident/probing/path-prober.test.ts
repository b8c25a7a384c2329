import { randomUUID } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { loopbackHost } from '@drover/test/kit/resident/loopback-host.ts'
import { expect, it, onTestFinished } from 'vitest'
import { createPathProber, type PathProber, type HostNetworkInfo } from './path-prober.ts'

const FROM = '127.0.71.1'
const TO = '127.0.71.2'
const PORTS = [
  { proto: 'tcp', port: 26_443 },
  { proto: 'udp', port: 28_472 },
] as const
const key = randomUUID()

const createRemoteProber = (change: Partial<HostNetworkInfo> = {}): PathProber => {
  const prober = createPathProber(loopbackHost(TO, change))
  onTestFinished(prober.close)
  return prober
}
const listen = (prober: PathProber, forMs = 20_000, isAtRest = true) =>
  prober.listen({ id: 'l', key, ip: TO, ports: [...PORTS], pods: '10.42.0.0/16', forMs }, isAtRest)
const probe = async (asKey = key, change: Partial<HostNetworkInfo> = {}) => {
  const to = [{ host: hostIdOf('far'), ip: TO, ports: [...PORTS], overlay: null, pod: null }]
  const request = { id: 'p', key: asKey, from: FROM, fromOverlay: null, withinMs: 10_000, to }
  return (await createPathProber(loopbackHost(FROM, change)).probe(request)).paths[0]
}

it('responds to probes while listening, then releases its ports', async () => {
  const prober = createRemoteProber()
  expect((await listen(prober)).ports).toEqual(PORTS)
  expect(await probe()).toMatchObject({
    ports: ['open', 'open'],
    underlay: { lost: 0, mtu: 1_500, pathMtu: 1_500 },
  })
  expect((await listen(prober, 0)).ports).toEqual(PORTS)
  expect(await probe()).toMatchObject({ ports: ['refused', 'refused'], underlay: null })
})

it('ignores datagrams with the wrong probe key', async () => {
  await listen(createRemoteProber())
  expect((await probe(randomUUID()))?.ports).toEqual(['open', 'timeout'])
})

it('the prober offers no k3s port if k3s has run, a step is pending, or it has stopped listening', async () => {
  expect((await listen(createRemoteProber({ hasK3s: async () => true }))).ports).toEqual([])
  expect((await listen(createRemoteProber(), 20_000, false)).ports).toEqual([])
  const prober = createRemoteProber()
  await listen(prober)
  prober.close()
  expect((await listen(prober, 0)).ports).toEqual([])
})

it("the prober finds the MTU of a path that drops large packets, or uses a router's lower MTU", async () => {
  const narrow = createSocket('udp4').on('message', (data, from) => {
    if (data.length + 28 <= 1_397) narrow.send(data.subarray(0, 38), from.port, from.address)
  })
  onTestFinished(() => void narrow.close())
  await once(narrow.bind(PORTS[1].port, TO), 'listening')
  expect((await probe())?.underlay).toMatchObject({ pathMtu: 1_397 })
  const withLearnedMtu = await probe(key, { learnedMtus: async () => new Map([[TO, 1_280]]) })
  expect(withLearnedMtu?.underlay).toMatchObject({ pathMtu: 1_280 })
})
