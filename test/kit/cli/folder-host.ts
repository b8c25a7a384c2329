import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { onTestFinished } from 'vitest'
import type { Io } from '../../../packages/cli/src/io.ts'
import { createShell, type RemoteShell } from '../../../packages/cli/src/ssh/remote-shell.ts'
import type { RunCommand } from '../../../packages/cli/src/ssh/share-sessions.ts'
import { spawnProcess } from '../../../packages/cli/src/ssh/spawn-process.ts'
import type { SshHost } from '../../../packages/cli/src/up/check-hosts.ts'
import { createProgress } from '../../../packages/cli/src/up/progress.ts'
import type { Session } from '../../../packages/cli/src/up/session.ts'

export type HostFiles = Readonly<Record<string, string | Uint8Array>>

/** `received` has everything that was sent to the host, as latin1. */
export type FolderHost = SshHost & { readonly folder: string; readonly received: readonly string[] }

/** A path that the host has printed is already in its folder, and doesn't match again. */
const HOST_PATHS = /(?<!\w)\/(?:var\/lib|usr\/lib\/drover|usr\/local\/bin|opt|run\/systemd)\b/g

/** A host whose scripts really run, in a local `sh` and with their paths moved into a temporary folder. */
export const createFolderHost = (label: string, files: HostFiles, optMb = 10_000): FolderHost => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-host-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  for (const [path, content] of Object.entries({ '/run/systemd/system': '', ...files })) {
    mkdirSync(dirname(folder + path), { recursive: true })
    writeFileSync(folder + path, content, { mode: 0o755 })
  }
  const received: string[] = []
  const run: RunCommand = async (command, interact) => {
    const environment = [`PATH=${folder}/usr/local/bin:/usr/bin:/bin`, `ROOT=${folder}`]
    const running = spawnProcess('env', ['-i', ...environment, 'sh', '-c', `exec ${command}`])
    const { stdin } = running.child
    const write = stdin.write.bind(stdin)
    const end = stdin.end.bind(stdin)
    Object.assign(stdin, {
      write: (script: string) => {
        received.push(script)
        return write(script.replaceAll(HOST_PATHS, `${folder}$&`))
      },
      end: (data: Uint8Array = new Uint8Array()) => {
        received.push(Buffer.from(data).toString('latin1'))
        return end(data)
      },
    })
    await interact(running)
    return running.ended
  }
  const shell = createShell({ run })
  const root: RemoteShell = {
    // The probe of the network would find this machine's firewall, which a command then opens.
    run: async (script, interact) =>
      script.includes('hostKey')
        ? { code: 0, stdout: 'network end=yes\n', stderr: '' }
        : shell.run(script, interact),
  }
  const freeMb = { opt: optMb, varLib: 10_000 }
  const facts = { arch: 'amd64', glibcMinor: 36, freeMb, coordinatorConfig: null }
  return { label, run, root, facts, folder, received } as unknown as FolderHost
}

export const createTestSession = (io: Io, commandLine = 'drover coordinator restore'): Session => {
  const progress = createProgress(io)
  onTestFinished(progress.stop)
  return { progress, commandLine, ifInterrupted: () => undefined } as unknown as Session
}
