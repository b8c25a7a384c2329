// Serves a folder as a private Helm repository. Arguments: folder, port, and the login as USER:PASSWORD. The
// folder also holds tls.key and tls.crt.
import { existsSync, readFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { basename, join } from 'node:path'

const [folder = '', port = '', login = ''] = process.argv.slice(2)
const tls = { key: readFileSync(join(folder, 'tls.key')), cert: readFileSync(join(folder, 'tls.crt')) }

createServer(tls, ({ url = '', headers }, response) => {
  const file = join(folder, basename(url))
  if (headers.authorization !== `Basic ${Buffer.from(login).toString('base64')}`)
    response.writeHead(401).end()
  else if (/\.(?:yaml|tgz)$/.test(file) && existsSync(file)) response.end(readFileSync(file))
  else response.writeHead(404).end()
}).listen(Number(port), () => process.stdout.write('listening\n'))
