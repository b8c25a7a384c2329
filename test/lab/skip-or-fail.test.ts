import { fileURLToPath } from 'node:url'
import { describe, expect, it } from 'vitest'
import { runCommand } from './command.ts'

const file = fileURLToPath(new URL('skip-or-fail.ts', import.meta.url))
const runWithEnv = (env: Record<string, string>) =>
  runCommand(
    [process.execPath, '-e', `import(${JSON.stringify(file)}).then((m) => console.log(m.skipOrFail()))`],
    {
      env,
    },
  )

describe('skipOrFail', () => {
  it("skipOrFail returns true and prints install instructions when the lab's commands are missing", async () => {
    const { code, stdout, stderr } = await runWithEnv({ PATH: '/nowhere', CI: '' })
    expect({ code, stdout }).toEqual({ code: 0, stdout: 'true\n' })
    expect(stderr).toContain('systemd-nspawn: apt-get install systemd-container')
  })

  it("skipOrFail throws when the lab's commands are missing and CI is set", async () => {
    const { code, stderr } = await runWithEnv({ PATH: '/nowhere', CI: 'true' })
    expect(code).not.toBe(0)
    expect(stderr).toContain('debootstrap: apt-get install debootstrap')
  })
})
