import { type AddressInfo, createServer } from 'node:net'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { startProxy, type TestProxy } from '../../../../../test/kit/proxy/start-proxy.ts'
import { proxySettingsFromEnv } from '../../net/proxy.ts'
import { tunnelIfProxied } from './tunnel.ts'

const state = {} as { proxy: TestProxy; port: number; stop: () => void }
beforeEach(async () => {
  state.proxy = await startProxy({ login: 'anna:secret' })
  const server = createServer((socket) => void socket.end('hello'))
  state.port = await new Promise((resolve) => {
    server.listen(0, '127.0.0.1', () => resolve((server.address() as AddressInfo).port))
  })
  state.stop = () => void server.close()
})
afterEach(async () => {
  state.stop()
  await state.proxy.stop()
})

const through = async (by: string, url: string, signal = new AbortController().signal): Promise<string> => {
  const socket = await tunnelIfProxied(new URL(url), proxySettingsFromEnv({ HTTPS_PROXY: by }), { signal })
  let text = ''
  for await (const chunk of socket as AsyncIterable<Buffer>) text += chunk.toString()
  return text
}
const withLogin = (login: string): string => state.proxy.url.replace('//', `//${login}@`)

it('a proxy tunnel reaches a name that only the proxy can resolve, without losing the first bytes', async () => {
  const to = `coordinator.test:${String(state.port)}`
  expect(await through(withLogin('anna:secret'), `https://${to}`)).toBe('hello')
  expect(state.proxy.asked).toEqual([`CONNECT ${to}`])
})

it("a tunnel reports the proxy's error status without leaking credentials", async () => {
  await expect(through(withLogin('anna:wrong'), 'https://coordinator.test')).rejects.toThrow(
    `the proxy ${state.proxy.url} asks for a user name and a password that are right (407)`,
  )
  await expect(through(withLogin('anna:secret'), 'https://10.0.0.11:8443')).rejects.toThrow(
    `the proxy ${state.proxy.url} refuses to connect to 10.0.0.11:8443 (403)`,
  )
})

it('a tunnel reports a proxy that is unreachable, hangs up or times out', async () => {
  await expect(through('http://127.0.0.1:1', 'https://a.test')).rejects.toThrow(
    "the proxy http://127.0.0.1:1 can't be reached: connect ECONNREFUSED",
  )
  await expect(through(`http://127.0.0.1:${String(state.port)}`, 'https://a.test')).rejects.toThrow(
    'hung up on the way to a.test:443',
  )
  await expect(through(state.proxy.url, 'https://a.test', AbortSignal.abort())).rejects.toThrow(
    "didn't connect in time",
  )
})
