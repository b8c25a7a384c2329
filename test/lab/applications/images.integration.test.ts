import { copyFileSync, globSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { runCommand, runOrThrow } from '../command.ts'
import { skipOrFail } from '../skip-or-fail.ts'
import { packLayer } from './images.ts'

it.skipIf(skipOrFail())(
  "a program starts in its image although its library is outside the loader's default folders here",
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'drover-image-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const [library = ''] = globSync('/lib/*/libtinfo.so.6')
    copyFileSync(library, join(folder, 'libtinfo.so.6'))
    vi.stubEnv('LD_LIBRARY_PATH', folder)
    await packLayer(folder, '/bin/bash').finally(() => vi.unstubAllEnvs())

    const image = join(folder, 'image')
    mkdirSync(image)
    await runOrThrow(['tar', 'xf', join(folder, 'layer.tar'), '-C', image])
    const result = await runCommand(['chroot', image, '/bin/bash', '-c', 'echo started'])
    expect(result).toMatchObject({ code: 0, stdout: 'started\n' })
  },
)
