import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { get } from 'node:https'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createMemoryLog } from '@drover/test/kit/coordinator/memory-log.ts'
import { freePort } from '@drover/test/kit/free-port.ts'
import { expect, it, onTestFinished } from 'vitest'
import { dataDirAt, initDataDir } from '../../system/data-dir.ts'
import { startListeningFirst } from './start-listening-first.ts'

const prepare = async () => {
  const root = mkdtempSync(join(tmpdir(), 'drover-listen-'))
  const port = await freePort()
  onTestFinished(() => rmSync(root, { recursive: true, force: true }))
  const dataDir = dataDirAt(root)
  const url = `https://127.0.0.1:${String(port)}`
  await initDataDir(dataDir, { version: 1, listen: { host: '127.0.0.1', port }, advertise: [url] })
  return { port, url, options: { dataDir, assetsFolder: root, version: '0.1.0', log: createMemoryLog().log } }
}

const connected = async (port: number) => {
  const socket = connect(port, '127.0.0.1')
  await once(socket, 'connect')
  return socket
}

it('a request that arrives before the state is loaded is answered afterwards, and a stop frees the port', async () => {
  const { port, url, options } = await prepare()
  const status = Promise.withResolvers<number | undefined>()
  const onLocked = async () => {
    const request = get(`${url}/api/v1/health`, { rejectUnauthorized: false }, (response) =>
      status.resolve(response.resume().statusCode),
    ).on('error', status.reject)
    await new Promise((resolve) => request.once('socket', (socket) => socket.once('connect', resolve)))
  }
  const running = await startListeningFirst({ ...options, onLocked })
  expect([await status.promise, running.port]).toEqual([200, port])
  await running.stop()
  await expect(connected(port)).rejects.toThrow('ECONNREFUSED')
})

it('a failed start closes the waiting connections and the port', async () => {
  const { port, options } = await prepare()
  const closed = Promise.withResolvers()
  const onLocked = async () => {
    ;(await connected(port)).on('error', () => undefined).once('close', closed.resolve)
    throw new Error('no database')
  }
  await expect(startListeningFirst({ ...options, onLocked })).rejects.toThrow('no database')
  await closed.promise
  await expect(connected(port)).rejects.toThrow('ECONNREFUSED')
})
