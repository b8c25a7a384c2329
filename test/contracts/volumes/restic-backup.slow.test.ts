import { execFileSync } from 'node:child_process'
import { copyFileSync, mkdirSync, mkdtempSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { absolutePath } from '../../../packages/agent/src/host/path.ts'
import { runRestic } from '../../../packages/agent/src/host/real/restic/run-restic.ts'
import { RESTIC_PROGRAM, RESTIC_ROOT, VOLUME_MOUNT } from '../../../packages/agent/src/host/restic.ts'
import { findRestic } from '../../kit/restic.ts'

const restic = findRestic()
const PASSWORD = 'password'

describe.skipIf(restic === null || process.getuid() !== 0)('a backup with a real restic', () => {
  let root = ''
  const at = (path: string): string => join(root, 'data', path)
  const repository = (): string => `${root}${RESTIC_ROOT}/repository`
  const run = (...args: string[]): string =>
    execFileSync(restic, ['-r', repository(), '--no-cache', ...args], {
      env: { RESTIC_PASSWORD: PASSWORD },
      stdio: 'pipe',
      encoding: 'utf8',
    })

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), 'drover-restic-'))
    mkdirSync(at('busy'), { recursive: true })
    writeFileSync(at('stays'), 'text')
    run('init')
    copyFileSync(restic, root + RESTIC_PROGRAM)
  })
  // Node can't remove a path that is too long.
  afterEach(() => void execFileSync('rm', ['-rf', root]))

  /** Calls `change` at restic's first line about a file. Its full pipe keeps it from getting far meanwhile. */
  const backUp = (change?: () => void, overlaid?: string): Promise<void> => {
    let pending = change
    return runRestic(
      { root, kubectl: ['false'], signal: new AbortController().signal },
      {
        access: { coordinators: [], pin: null, ticket: '' },
        password: PASSWORD,
        args: ['backup', '--json', '--verbose=2', '--repo=/repository', VOLUME_MOUNT],
        folder: {
          path: absolutePath('/data'),
          isReadOnly: true,
          overlays: overlaid === undefined ? [] : [{ path: absolutePath('/live'), to: overlaid }],
        },
        isLowPriority: false,
        reserveBytes: 0,
        to: (line) => {
          if (!line.includes('/volume/busy/') || !line.includes('verbose_status')) return
          pending?.()
          pending = undefined
        },
      },
    )
  }

  const fillBusyFolder = (): void => {
    for (let index = 0; index < 4000; index += 1)
      writeFileSync(at(`busy/${String(index).padEnd(250, 'x')}`), '')
  }
  const replaceBusyFolder = (create: (path: string) => void) => (): void => {
    renameSync(at('busy'), join(root, 'moved'))
    create(at('busy'))
  }
  const withFile = replaceBusyFolder((path) => writeFileSync(path, ''))

  it.each([
    ['are deleted', () => rmSync(at('busy'), { recursive: true })],
    ['lose their folder to a file', withFile],
    ['lose their folder to a link', replaceBusyFolder((path) => symlinkSync('busy', path))],
  ])('succeeds and can be restored if thousands of files %s', async (_change, change) => {
    fillBusyFolder()
    await backUp(change)
    expect(run('restore', 'latest', '--verify', '--target', join(root, 'restored'))).toContain(
      'finished verifying',
    )
    expect(run('dump', 'latest', '/volume/stays')).toBe('text')
    expect(run('ls', 'latest').split('\n').length).toBeLessThan(2000)
  })

  it('reads an overlay in place of a folder, and refuses to mount it through a link', async () => {
    for (const folder of ['live', 'elsewhere']) mkdirSync(join(root, folder))
    writeFileSync(join(root, 'live/film'), 'large')
    symlinkSync(join(root, 'elsewhere'), at('link'))
    await backUp(undefined, 'busy')
    expect(run('dump', 'latest', '/volume/busy/film')).toBe('large')
    await expect(backUp(undefined, 'link')).rejects.toMatchObject({
      evidence: expect.stringContaining('link was moved') as string,
    })
  })

  it('reads an overlay whose name ends in a newline', async () => {
    for (const folder of ['live', 'data/films\n']) mkdirSync(join(root, folder))
    writeFileSync(join(root, 'live/film'), 'large')
    await backUp(undefined, 'films\n')
    expect(run('dump', 'latest', '/volume/films\n/film')).toBe('large')
  })

  it('fails with the error of an unreadable file, although thousands vanish after it', async () => {
    fillBusyFolder()
    execFileSync('mkdir', ['-p', `${'a'.repeat(250)}/`.repeat(17)], { cwd: at('') })
    await expect(backUp(withFile)).rejects.toMatchObject({
      code: 'volume.failed',
      evidence: expect.stringContaining('file name too long') as string,
    })
  })

  it.each([
    ['files', 'data'],
    ['folders', 'tree'],
  ])(
    'succeeds and is complete after a repair has dropped the %s of the previous one',
    async (_what, type) => {
      await backUp()
      const [index] = run('list', 'index').split('\n')
      const { packs } = JSON.parse(run('cat', 'index', index)) as {
        packs: { id: string; blobs: { type: string }[] }[]
      }
      const id = packs.find(({ blobs }) => blobs[0].type === type)?.id ?? 'none'
      rmSync(join(repository(), 'data', id.slice(0, 2), id))
      run('repair', 'index')
      await backUp()
      expect(run('dump', 'latest', '/volume/stays')).toBe('text')
    },
  )
})
