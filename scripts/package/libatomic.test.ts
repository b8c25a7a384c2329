import { once } from 'node:events'
import { createServer } from 'node:http'
import { expect, test } from 'vitest'
import { downloadLibatomic } from './libatomic.ts'

test('a package that is missing or altered is refused, and each mirror is named with its cause', async () => {
  await using server = createServer(({ url = '' }, response) => {
    response.writeHead(url.startsWith('/missing/') ? 404 : 200).end('another package')
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const mirrors = ['missing', 'altered'].map((name) => `http://127.0.0.1:${server.address().port}/${name}`)
  await expect(downloadLibatomic('arm64', mirrors)).rejects.toThrow(
    /missing\/pool.*_arm64.deb: HTTP 404\n.*altered\/pool.*another SHA-256\nSet DROVER_DEBIAN_MIRROR/,
  )
})
