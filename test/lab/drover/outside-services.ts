// The Internet services of the lab, on one HTTPS port. Arguments: the folder, Pebble's port and the registry's.
// It reads the folder for each request, so a test or a person can change what is served:
//   tls.key, tls.crt   the certificate for all names
//   channels/NAME      the version that a k3s channel names
//   www/HOST/PATH      files to download
//   rate-limited       while it exists, the registry answers 429 for manifests, as Docker Hub does
//   git/OWNER/NAME.git GitHub's repositories, which anybody may push to
//   s3-endpoint        the URL of the S3 server that answers as s3.example.com
//   ntfy.log           receives each message to ntfy.sh
//   webhooks.jsonl     receives each webhook's body
//   requests.log       receives each request's status, method and URL
import { spawn } from 'node:child_process'
import { appendFileSync, createReadStream, existsSync, readFileSync, statSync } from 'node:fs'
import { type IncomingMessage, request as sendHttp, type ServerResponse } from 'node:http'
import { createServer, request as sendHttps } from 'node:https'
import { join } from 'node:path'
import { pipeline } from 'node:stream'
import { text } from 'node:stream/consumers'
import { OUTSIDE_HOSTS } from './outside-hosts.ts'

type Handler = (request: IncomingMessage, response: ServerResponse, url: URL) => void

const [folder = '', pebblePort = '', registryPort = ''] = process.argv.slice(2)
const tls = { key: readFileSync(join(folder, 'tls.key')), cert: readFileSync(join(folder, 'tls.crt')) }

const isFile = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isFile() === true
const fileOf = (host: string, path: string): string => join(folder, 'www', host, decodeURIComponent(path))
const notFound = (response: ServerResponse): void => void response.writeHead(404).end('Not Found')
const redirect = (response: ServerResponse, location: string): void =>
  void response.writeHead(302, { location }).end()

/** Sends a file, or its rest for a download that resumes. */
const sendFile = (request: IncomingMessage, response: ServerResponse, file: string): void => {
  if (!isFile(file)) return notFound(response)
  const { size } = statSync(file)
  const start = Number(/^bytes=(\d+)-$/.exec(request.headers.range ?? '')?.[1] ?? 0)
  if (start > 0 && start >= size) return void response.writeHead(416).end()
  if (start > 0)
    response.setHeader('content-range', `bytes ${String(start)}-${String(size - 1)}/${String(size)}`)
  response.writeHead(start > 0 ? 206 : 200, {
    'content-type': 'application/octet-stream',
    'content-length': size - start,
    'accept-ranges': 'bytes',
  })
  pipeline(createReadStream(file, { start }), response, () => {})
}

const serveFile: Handler = (request, response, { host, pathname }) =>
  sendFile(request, response, fileOf(host, pathname))

const serveChannel: Handler = (_, response, { pathname }) => {
  const file = join(folder, pathname.replace('/v1-release/', ''))
  if (!pathname.startsWith('/v1-release/channels/') || !isFile(file)) return notFound(response)
  const version = readFileSync(file, 'utf8').trim()
  redirect(response, `https://${OUTSIDE_HOSTS.github}/k3s-io/k3s/releases/tag/${version}`)
}

/** Serves a repository with Git's smart HTTP protocol. */
const serveGit: Handler = (request, response, { pathname, searchParams }) => {
  const [repository = '', action = ''] = pathname.split('.git/')
  const isListing = action === 'info/refs'
  const service = (isListing ? searchParams.get('service') : action) ?? ''
  if (!/^git-(?:upload|receive)-pack$/.test(service)) return notFound(response)
  response.writeHead(200, {
    'content-type': `application/x-${service}-${isListing ? 'advertisement' : 'result'}`,
  })
  const banner = `# service=${service}\n`
  if (isListing) response.write(`${(banner.length + 4).toString(16).padStart(4, '0')}${banner}0000`)
  const options = ['--stateless-rpc', ...(isListing ? ['--advertise-refs'] : [])]
  const git = spawn('git', [
    service.slice('git-'.length),
    ...options,
    join(folder, 'git', `${repository}.git`),
  ])
  pipeline(request, git.stdin, () => {})
  pipeline(git.stdout, response, () => {})
}

/** GitHub serves no asset itself. It redirects to a signed URL on another host, whose path hides the name. */
const serveGithub: Handler = (request, response, url) => {
  const { host, pathname } = url
  if (pathname.includes('.git/')) return serveGit(request, response, url)
  if (pathname.includes('/releases/tag/')) return void response.end('<!DOCTYPE html>')
  if (!isFile(fileOf(host, pathname))) return notFound(response)
  const signature = Buffer.from(pathname).toString('base64url')
  redirect(response, `https://${OUTSIDE_HOSTS.githubAssets}/github-production-release-asset?sig=${signature}`)
}

const serveGithubAsset: Handler = (request, response, { searchParams }) => {
  const path = Buffer.from(searchParams.get('sig') ?? '', 'base64url').toString()
  sendFile(request, response, fileOf(OUTSIDE_HOSTS.github, path))
}

const appendBodyTo =
  (file: string): Handler =>
  (request, response) =>
    void text(request).then(
      (body) => {
        appendFileSync(join(folder, file), `${body.trim()}\n`)
        return response.end()
      },
      () => response.destroy(),
    )

const relayTo =
  (response: ServerResponse) =>
  (answer: IncomingMessage): void =>
    void pipeline(answer, response.writeHead(answer.statusCode ?? 502, answer.headers), () => {})

/** Pebble's directory has another path than Let's Encrypt's. */
const forwardToPebble: Handler = (request, response) => {
  const { url, method, headers } = request
  const path = url === '/directory' ? '/dir' : url
  const options = { host: '127.0.0.1', port: pebblePort, path, method, headers, ca: tls.cert }
  request.pipe(sendHttps(options, relayTo(response)).on('error', () => response.destroy()))
}

const RATE_LIMIT = {
  errors: [{ code: 'TOOMANYREQUESTS', message: 'You have reached your pull rate limit.' }],
}

const forwardToRegistry: Handler = (request, response, { pathname }) => {
  if (pathname.includes('/manifests/') && existsSync(join(folder, 'rate-limited')))
    return void response
      .writeHead(429, { 'content-type': 'application/json' })
      .end(JSON.stringify(RATE_LIMIT))
  const { url: path, method, headers } = request
  const options = { host: '127.0.0.1', port: registryPort, path, method, headers }
  request.pipe(sendHttp(options, relayTo(response)).on('error', () => response.destroy()))
}

const forwardToS3: Handler = (request, response) => {
  const { url: path, method, headers } = request
  const endpoint = readFileSync(join(folder, 's3-endpoint'), 'utf8')
  request.pipe(
    sendHttp(endpoint, { path, method, headers }, relayTo(response)).on('error', () => response.destroy()),
  )
}

const HANDLERS: Readonly<Record<string, Handler>> = {
  [OUTSIDE_HOSTS.channels]: serveChannel,
  [OUTSIDE_HOSTS.installer]: (request, response, { host }) =>
    sendFile(request, response, fileOf(host, 'install.sh')),
  [OUTSIDE_HOSTS.github]: serveGithub,
  [OUTSIDE_HOSTS.githubAssets]: serveGithubAsset,
  [OUTSIDE_HOSTS.webhook]: appendBodyTo('webhooks.jsonl'),
  [OUTSIDE_HOSTS.ntfy]: appendBodyTo('ntfy.log'),
  [OUTSIDE_HOSTS.heartbeat]: (_, response) => void response.end('OK'),
  [OUTSIDE_HOSTS.s3]: forwardToS3,
  [OUTSIDE_HOSTS.letsEncrypt]: forwardToPebble,
  [OUTSIDE_HOSTS.letsEncryptStaging]: forwardToPebble,
}

// A slow line can take longer to deliver a response than Node keeps an idle connection by default.
createServer({ ...tls, keepAliveTimeout: 120_000 }, (request, response) => {
  const url = new URL(request.url ?? '/', `https://${request.headers.host ?? 'unknown'}`)
  response.on('close', () => {
    const line = [new Date().toISOString(), response.statusCode, request.method, url.href].join(' ')
    appendFileSync(join(folder, 'requests.log'), `${line}\n`)
  })
  const handle = HANDLERS[url.host] ?? (url.pathname.startsWith('/v2/') ? forwardToRegistry : serveFile)
  handle(request, response, url)
}).listen(443)
