import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { Worker } from 'node:worker_threads'
import { expect, onTestFinished, test } from 'vitest'
import { alternateFamilies, connectTcp } from './connect-tcp.ts'

const BLOCKED_SERVER = `
const { parentPort, workerData } = require('node:worker_threads')
const server = require('node:net').createServer().listen({ host: '127.0.0.2', port: 0, backlog: 1 }, () => {
  parentPort.postMessage(server.address().port)
  Atomics.wait(workerData, 0, 0)
})`

/** Listens on 127.0.0.2 with a full accept queue, so the kernel drops new SYNs until `unblock` is called. */
const listenBlocked = async (): Promise<{ port: number; unblock: () => void }> => {
  const lock = new Int32Array(new SharedArrayBuffer(4))
  const worker = new Worker(BLOCKED_SERVER, { eval: true, workerData: lock })
  const [port] = (await once(worker, 'message')) as [number]
  const queued = [1, 2].map(() => connect(port, '127.0.0.2'))
  await Promise.all(queued.map((socket) => once(socket, 'connect')))
  onTestFinished(async () => {
    for (const socket of queued) socket.destroy()
    await worker.terminate()
  })
  const unblock = (): void => {
    Atomics.store(lock, 0, 1)
    Atomics.notify(lock, 0)
  }
  return { port, unblock }
}

const listen = async (port: number): Promise<ReturnType<typeof createServer>> => {
  const server = createServer((socket) => socket.destroy()).listen(port, '127.0.0.3')
  await once(server, 'listening')
  onTestFinished(() => void server.close())
  return server
}

const named = (...addresses: string[]) => ({ host: 'example.test', lookUp: () => Promise.resolve(addresses) })

test('a slow address is still used after the next one has failed', async () => {
  const { port, unblock } = await listenBlocked()
  const connecting = connectTcp({ ...named('127.0.0.2', '127.0.0.3'), port })
  // The first SYN is dropped by the time that this fails, and the kernel repeats it after a second.
  await connectTcp({ host: '127.0.0.2', port, timeoutMs: 1 }).catch(unblock)
  const socket = await connecting
  expect(socket.remoteAddress).toBe('127.0.0.2')
  socket.destroy()
})

test('an address that never answers is overtaken by the next, and alone it times out', async () => {
  const { port } = await listenBlocked()
  await listen(port)
  const socket = await connectTcp({ ...named('127.0.0.2', '127.0.0.3'), port })
  expect(socket.remoteAddress).toBe('127.0.0.3')
  socket.destroy()
  await expect(connectTcp({ ...named('127.0.0.2'), port, timeoutMs: 10 })).rejects.toMatchObject({
    code: 'ETIMEDOUT',
    message: 'no response within 0.01 s',
  })
  const stop = new AbortController()
  const connecting = connectTcp({ ...named('127.0.0.2'), port, signal: stop.signal })
  stop.abort(new Error('cancelled'))
  await expect(connecting).rejects.toThrow('cancelled')
})

test('when all addresses fail, the error names each of them', async () => {
  const server = await listen(0)
  const { port } = server.address() as AddressInfo
  server.close()
  await expect(connectTcp({ ...named('127.0.0.3', '127.0.0.4'), port })).rejects.toMatchObject({
    code: 'ECONNREFUSED',
    message: `connect ECONNREFUSED 127.0.0.3:${String(port)}; connect ECONNREFUSED 127.0.0.4:${String(port)}`,
  })
})

test('the families alternate, so that many dead addresses of one do not delay the other', () => {
  const found = ['::1', '::2', '::3', '10.0.0.1'].map((address) => ({
    address,
    family: address.includes(':') ? 6 : 4,
  }))
  expect(alternateFamilies(found)).toEqual(['::1', '10.0.0.1', '::2', '::3'])
})
