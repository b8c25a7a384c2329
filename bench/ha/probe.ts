/**
 * Standalone program that polls a Kubernetes API every 100 ms and prints the Unix time in ms of each
 * successful response. Requests don't wait for each other, so a hanging one can't hide a recovery. Usage:
 * probe.ts URL KUBECONFIG read|write
 */
import { randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { Agent, request } from 'node:https'

const INTERVAL_MS = 100
const TIMEOUT_MS = 5000

const [url = '', kubeconfig = '', mode = 'read'] = process.argv.slice(2)
const text = readFileSync(kubeconfig, 'utf8')
const pem = (key: string): Buffer => Buffer.from(new RegExp(`${key}: (\\S+)`).exec(text)?.[1] ?? '', 'base64')
// Each request gets a new connection, because one that is stuck on a dead connection would look like an outage.
const agent = new Agent({
  keepAlive: false,
  rejectUnauthorized: false,
  cert: pem('client-certificate-data'),
  key: pem('client-key-data'),
})

const CONFIG_MAPS = '/api/v1/namespaces/default/configmaps'

const sendRequest = (): void => {
  const [method, path] = mode === 'write' ? ['POST', CONFIG_MAPS] : ['GET', '/api/v1/namespaces/default']
  const req = request(
    `${url}${path}`,
    { agent, method, timeout: TIMEOUT_MS, headers: { 'content-type': 'application/json' } },
    (response) => {
      response.resume()
      response.on('end', () => {
        const { statusCode = 0 } = response
        if (statusCode >= 200 && statusCode < 300) process.stdout.write(`${String(Date.now())}\n`)
      })
    },
  )
  req.on('timeout', () => req.destroy())
  req.on('error', () => undefined) // Ignore errors: a failed request prints nothing, so it counts toward the measured outage.
  req.end(
    mode === 'write'
      ? JSON.stringify({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: `probe-${randomUUID()}` } })
      : undefined,
  )
}

setInterval(sendRequest, INTERVAL_MS)
