import type { Host } from '../../lab/host.ts'

export type CurlResponse = { readonly status: number; readonly body: string }

/**
 * Request options. `user` is basic auth as `user:secret`, and `admin` uses the server's admin client
 * certificate.
 */
export type CurlOptions = {
  readonly user?: string
  readonly admin?: boolean
  readonly method?: string
  readonly body?: string
  readonly header?: string
}

const TLS = '/var/lib/rancher/k3s/server/tls'

/** Sends one request with curl on the host. The server's certificate is only verified when `admin` is set. */
export async function curl(host: Host, url: string, options: CurlOptions = {}): Promise<CurlResponse> {
  const trust =
    options.admin === true
      ? [
          '--cacert',
          `${TLS}/server-ca.crt`,
          '--cert',
          `${TLS}/client-admin.crt`,
          '--key',
          `${TLS}/client-admin.key`,
        ]
      : ['-k']
  const extraArgs = [
    ...(options.user === undefined ? [] : ['-u', options.user]),
    ...(options.header === undefined ? [] : ['-H', options.header]),
    ...(options.method === undefined ? [] : ['-X', options.method]),
    ...(options.body === undefined ? [] : ['--data-binary', options.body]),
  ]
  const result = await host.exec([
    'curl',
    '-sS',
    '-m',
    '15',
    '-w',
    '\n%{http_code}',
    ...trust,
    ...extraArgs,
    url,
  ])
  const lines = result.stdout.split('\n')
  const status = Number(lines.at(-1))
  if (result.code !== 0 && status === 0) throw new Error(`curl ${url}: exit ${result.code}: ${result.stderr}`)
  return { status, body: lines.slice(0, -1).join('\n') }
}

/** Reads a path from the server's local Kubernetes API as admin. Throws unless the status is 200. */
export async function readApi(host: Host, path: string): Promise<unknown> {
  const response = await curl(host, `https://127.0.0.1:6443${path}`, { admin: true })
  if (response.status !== 200) throw new Error(`${path}: ${response.status} ${response.body}`)
  return JSON.parse(response.body)
}
