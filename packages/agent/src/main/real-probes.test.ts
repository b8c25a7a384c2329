import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { createServer } from 'node:http2'
import { tmpdir } from 'node:os'
import { expect, it, onTestFinished } from 'vitest'
import { absolutePath } from '../host/path.ts'
import { createRealProbes } from './real-probes.ts'

const noRequests = async (): Promise<null> => null

const A_RECORD = Buffer.from('c00c000100010000003c00040a2b0001', 'hex')

it('a DNS query tells an answer from an error and from a closed port, and is never cached', async () => {
  const server = createSocket('udp4').bind(0, '127.0.0.1')
  await once(server, 'listening')
  let code = 0
  server.on('message', (query, from) => {
    const question = query.subarray(12, query.indexOf(0, 12) + 5)
    const header = Buffer.from([0x85, code, 0, 1, 0, code === 0 ? 1 : 0, 0, 0, 0, 0])
    const answer = [query.subarray(0, 2), header, question, ...(code === 0 ? [A_RECORD] : [])]
    server.send(Buffer.concat(answer), from.port, from.address)
  })
  const address = `127.0.0.1:${String(server.address().port)}`
  const probes = createRealProbes(noRequests)
  const resolve = () => probes.resolve(address, 'kubernetes.default.svc.cluster.local')
  let isOpen = true
  onTestFinished(() => {
    if (isOpen) server.close()
  })
  expect(await resolve()).toBe('resolved')
  code = 3
  expect(await resolve()).toBe('wrong')
  code = 2
  expect(await resolve()).toBe('wrong')
  isOpen = false
  await once(server.close(), 'close')
  expect(await resolve()).toBe('noAnswer')
})

it('the capacity of a real file system is in bytes', async () => {
  const { bytes } = await createRealProbes(noRequests).capacity(absolutePath(import.meta.dirname))
  expect(bytes.total).toBeGreaterThan(2 ** 28)
  expect(bytes.free).toBeLessThan(bytes.total)
})

it('a gRPC ping succeeds while an HTTP/2 server listens at the socket, and fails afterwards', async () => {
  const path = absolutePath(`${tmpdir()}/drover-grpc-${String(process.pid)}.sock`)
  const server = createServer().listen(path)
  await once(server, 'listening')
  const { pingGrpc } = createRealProbes(noRequests)
  const whileListening = await pingGrpc(path)
  await new Promise((resolve) => server.close(resolve))
  expect([whileListening, await pingGrpc(path)]).toEqual([true, false])
})
