import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { text } from 'node:stream/consumers'
import { setImmediate } from 'node:timers/promises'
import { startProxy } from '@drover/test/kit/proxy/start-proxy.ts'
import { certificatePair } from '@drover/test/kit/tls/certificate-pair.ts'
import { expect, onTestFinished, test } from 'vitest'
import { proxySettingsFromEnv } from '../../net/proxy.ts'
import { connectTls } from './connect-tls.ts'
import { sendHttpRequest } from './http-request.ts'

const ECHO_SERVER = `const server = require('node:https')
  .createServer({ key: process.env.KEY, cert: process.env.CERT }, (request, response) => request.pipe(response))
  .listen(0, '127.0.0.1', () => console.log(String(server.address().port)))`

/** The server is another process, whose handshake overlaps with the client's work as a real server's does. */
const startEchoServer = async (): Promise<{ port: string; ca: string }> => {
  const { key, cert } = await certificatePair(['127.0.0.1', 'echo.test'])
  const server = spawn(process.execPath, ['-e', ECHO_SERVER], { env: { KEY: key, CERT: cert } })
  onTestFinished(() => void server.kill())
  const [line] = (await once(server.stdout, 'data')) as [Buffer]
  return { port: line.toString().trim(), ca: cert }
}

const OPTIONS = {
  proxies: proxySettingsFromEnv({}),
  headers: {},
  body: 'hello',
  timeoutMs: 60_000,
  signal: new AbortController().signal,
}

test('an HTTPS request reaches a server in another process', async () => {
  const { port, ca } = await startEchoServer()
  const response = await sendHttpRequest(new URL(`https://127.0.0.1:${port}`), { ...OPTIONS, ca })
  expect(await text(response)).toBe('hello')
})

test("an HTTPS request passes a proxy with a login, and the server's name is verified", async () => {
  const { port, ca } = await startEchoServer()
  const proxy = await startProxy({ login: 'anna:secret' })
  onTestFinished(proxy.stop)
  const proxies = proxySettingsFromEnv({ HTTPS_PROXY: proxy.url.replace('//', '//anna:secret@') })
  const send = (host: string) =>
    sendHttpRequest(new URL(`https://${host}:${port}`), { ...OPTIONS, ca, proxies })
  expect(await text(await send('echo.test'))).toBe('hello')
  await expect(send('other.test')).rejects.toMatchObject({ code: 'ERR_TLS_CERT_ALTNAME_INVALID' })
})

test('a handshake that is never answered ends at the timeout, or when it is aborted', async () => {
  await using server = createServer((socket) => socket.resume()).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const url = new URL(`https://127.0.0.1:${String((server.address() as AddressInfo).port)}`)
  await expect(sendHttpRequest(url, { ...OPTIONS, timeoutMs: 200 })).rejects.toMatchObject({
    code: 'ETIMEDOUT',
  })
  const stop = new AbortController()
  server.once('connection', (socket) => socket.once('data', () => stop.abort()))
  await expect(sendHttpRequest(url, { ...OPTIONS, signal: stop.signal })).rejects.toMatchObject({
    name: 'AbortError',
  })
})

test('a request is sent on a connection whose session tickets have arrived unread', async () => {
  const { port, ca } = await startEchoServer()
  const url = new URL(`https://127.0.0.1:${port}`)
  const socket = await connectTls(url, { proxies: null, ca })
  await setImmediate()
  // Blocks this thread, so that the tickets stay in the kernel's buffer.
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300)
  expect(await text(await sendHttpRequest(url, { ...OPTIONS, socket }))).toBe('hello')
})
