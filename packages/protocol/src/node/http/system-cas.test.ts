import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { certificatePair } from '@drover/test/kit/tls/certificate-pair.ts'
import { expect, it, onTestFinished } from 'vitest'

const REQUEST = `import { sendHttpRequest } from ${JSON.stringify(new URL('http-request.ts', import.meta.url).href)}
import { proxySettingsFromEnv } from ${JSON.stringify(new URL('../../net/proxy.ts', import.meta.url).href)}
const options = { proxies: proxySettingsFromEnv({}), headers: {}, timeoutMs: 60000, signal: AbortSignal.timeout(60000) }
await sendHttpRequest(new URL(process.argv[1]), options).then(
  (response) => console.log(response.resume().statusCode),
  (error) => console.log(error.message),
)`

/** Requests a private server from a new process, whose CA store is an empty folder and the variables' files. */
const requestWith = async (variables: readonly string[]): Promise<string> => {
  const pair = await certificatePair()
  const folder = mkdtempSync(join(tmpdir(), 'drover-cas-'))
  const server = createServer(pair, (_, response) => response.end())
  onTestFinished(() => {
    server.close()
    rmSync(folder, { recursive: true, force: true })
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  writeFileSync(join(folder, 'ca.crt'), pair.cert)
  const files = Object.fromEntries(variables.map((name) => [name, join(folder, 'ca.crt')]))
  const env = { SSL_CERT_DIR: join(folder, 'empty'), ...files }
  const url = `https://127.0.0.1:${String((server.address() as AddressInfo).port)}/`
  return (await promisify(execFile)(process.execPath, ['--input-type=module', '-e', REQUEST, url], { env }))
    .stdout
}

it.each(['SSL_CERT_FILE', 'NODE_EXTRA_CA_CERTS'])('a CA in %s is trusted', async (variable) => {
  expect(await requestWith([variable])).toBe('200\n')
})

it('an unknown CA is refused, and the error says how to add it', async () => {
  expect(await requestWith([])).toMatch(
    /doesn't trust \([a-z -]+certificate\)\. To add that CA, .*(update-ca|NODE_EXTRA_CA)/,
  )
})
