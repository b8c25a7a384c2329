// The Internet services that a public cluster talks to, on one HTTPS port. Arguments: a folder with tls.key and
// tls.crt, and Pebble's port. It appends Alertmanager's webhooks to alerts.jsonl in that folder, and passes
// everything else to Pebble, whose directory has another path than Let's Encrypt's.
import { appendFileSync, readFileSync } from 'node:fs'
import { createServer, request as send } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'

const [folder = '', port = ''] = process.argv.slice(2)
const tls = { key: readFileSync(join(folder, 'tls.key')), cert: readFileSync(join(folder, 'tls.crt')) }

createServer(tls, (request, response) => {
  const { url, method, headers } = request
  if (url === '/alerts') {
    void text(request).then((body) => {
      appendFileSync(join(folder, 'alerts.jsonl'), `${body.trim()}\n`)
      return response.end()
    })
    return
  }
  const path = url === '/directory' ? '/dir' : url
  const forwarded = send({ host: '127.0.0.1', port, path, method, headers, ca: tls.cert }, (answer) =>
    answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers)),
  )
  request.pipe(forwarded.on('error', () => response.destroy()))
}).listen(443)
