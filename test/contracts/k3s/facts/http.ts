import { expect } from 'vitest'
import { curl, type CurlOptions } from '../curl.ts'
import { K3S_TOKEN_SECRETS, type K3sCheckGroup, type K3sCheck } from '../site.ts'

type RouteCase = readonly [
  path: string,
  asking: CurlOptions & { readonly from?: 'agent' },
  status: number,
  body: RegExp,
]

const NODE = { user: `node:${K3S_TOKEN_SECRETS.agent}` }
const SERVER = { user: `server:${K3S_TOKEN_SECRETS.server}` }
const ADMIN = { admin: true }

const ROUTE_CASES: readonly RouteCase[] = [
  ['/ping', {}, 200, /^pong$/],
  ['/cacerts', {}, 200, /^-----BEGIN CERTIFICATE-----\n/],
  ['/readyz', {}, 401, /"reason": "Unauthorized"/],
  ['/livez', {}, 401, /"reason": "Unauthorized"/],
  ['/version', {}, 401, /"reason": "Unauthorized"/],
  ['/api/v1/nodes', {}, 401, /"reason": "Unauthorized"/],
  ['/api/v1/nodes', SERVER, 401, /"reason": "Unauthorized"/],
  ['/v1-k3s/readyz', {}, 403, /"message": "forbidden"/],
  ['/v1-k3s/readyz', NODE, 200, /^ok$/],
  ['/v1-k3s/readyz', { user: 'node:wrong' }, 401, /"message": "not authorized"/],
  ['/v1-k3s/readyz', { user: `node:${K3S_TOKEN_SECRETS.server}` }, 401, /"message": "not authorized"/],
  ['/v1-k3s/readyz', SERVER, 403, /"message": "forbidden"/],
  ['/v1-k3s/config', NODE, 200, /"ClusterIPRange"/],
  ['/v1-k3s/apiservers', NODE, 200, /^\["[0-9.]+:6443"\]\n?$/],
  ['/v1-k3s/server-bootstrap', SERVER, 400, /"message": "etcd disabled"/],
  ['/v1-k3s/server-bootstrap', NODE, 403, /"message": "forbidden"/],
  ['/db/info', {}, 400, /"message": "etcd datastore disabled"/],
  ['/db/info', { from: 'agent' }, 400, /"message": "etcd datastore disabled"/],
  ['/db/info', { ...SERVER, from: 'agent' }, 400, /"message": "etcd datastore disabled"/],
  // Send no body: real k3s responds before reading it, and curl may then lose the response.
  ['/db/snapshot', { ...SERVER, method: 'POST' }, 400, /"message": "etcd datastore disabled"/],
  ['/readyz', ADMIN, 200, /^ok$/],
  ['/livez', ADMIN, 200, /^ok$/],
  ['/version', ADMIN, 200, /"gitVersion": ?"v1\.36\.2\+k3s1"/],
  ['/api/v1/namespaces/kube-system', ADMIN, 200, /"uid": ?"[0-9a-f-]{36}"/],
  ['/api/v1/nodes/nosuch', ADMIN, 404, /nodes \\"nosuch\\" not found/],
]

const describeCaller = (request: RouteCase[1]): string => {
  const who = request.admin === true ? 'the administrator' : (request.user?.split(':')[0] ?? 'nobody')
  const wrong =
    request.user !== undefined && request.user !== NODE.user && request.user !== SERVER.user
      ? ' (wrong secret)'
      : ''
  return `${who}${wrong}${request.from === 'agent' ? ' from another host' : ''}`
}

const asFact = ([path, request, status, body]: RouteCase): K3sCheck => ({
  name: `${path} as ${describeCaller(request)}: ${status}`,
  check: async ({ server, agent }) => {
    const from = request.from === 'agent' ? agent : server
    const address = request.from === 'agent' ? server.address : '127.0.0.1'
    const answer = await curl(from, `https://${address}:6443${path}`, request)
    expect([answer.status, answer.body]).toEqual([status, expect.stringMatching(body)])
  },
})

const names: K3sCheck = {
  name: 'the certificate on 6443 has the node name, its address, every tls-san and the fixed names',
  check: async ({ server }) => {
    const text = await server.must(
      'echo | openssl s_client -connect 127.0.0.1:6443 2>/dev/null | openssl x509 -noout -ext subjectAltName -subject',
    )
    for (const name of [
      server.name,
      server.address,
      '127.0.0.1',
      'localhost',
      'kubernetes.default.svc',
      '10.43.0.1',
      'k3s.example',
    ])
      expect(text).toContain(name)
  },
}

const patch: K3sCheck = {
  name: 'the administrator can apply a merge patch to a Node',
  check: async ({ server }) => {
    const url = `https://127.0.0.1:6443/api/v1/nodes/${server.name}`
    const patchRequest = (value: string): CurlOptions => ({
      admin: true,
      method: 'PATCH',
      header: 'content-type: application/merge-patch+json',
      body: `{"metadata":{"labels":{"patched":${value}}}}`,
    })
    expect((await curl(server, url, patchRequest('"yes"'))).body).toMatch(/"patched": ?"yes"/)
    expect((await curl(server, url, patchRequest('null'))).body).not.toContain('"patched"')
  },
}

/** Checks the routes and status codes that k3s serves on port 6443. */
export const httpRouteChecks: K3sCheckGroup = {
  title: 'port 6443',
  facts: [...ROUTE_CASES.map(asFact), names, patch],
}
