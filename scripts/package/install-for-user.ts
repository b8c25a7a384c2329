import { existsSync, lstatSync, mkdirSync, readdirSync, renameSync, rmSync, symlinkSync } from 'node:fs'
import { dirname, join } from 'node:path'

/** A problem that the user can fix. Its message says how. */
export class InstallError extends Error {}

const isReplaceable = (folder: string): boolean =>
  !existsSync(folder) || existsSync(join(folder, 'drover.cjs')) || readdirSync(folder).length === 0

/**
 * Installs the release that `build` writes in `~/.local/share/drover`, and returns the link to its command.
 * An earlier installation stays until the build has succeeded.
 */
export const installForUser = async (
  home: string,
  build: (folder: string) => Promise<void>,
): Promise<string> => {
  const folder = join(home, '.local/share/drover')
  const command = join(home, '.local/bin/drover')
  const refuse = (path: string): InstallError =>
    new InstallError(
      `${path} exists, and Drover didn't install it. Move it away, then run: npm run install:cli`,
    )
  if (!isReplaceable(folder)) throw refuse(folder)
  if (lstatSync(command, { throwIfNoEntry: false })?.isSymbolicLink() === false) throw refuse(command)
  const staged = `${folder}.new`
  await build(staged)
  rmSync(folder, { recursive: true, force: true })
  renameSync(staged, folder)
  mkdirSync(dirname(command), { recursive: true })
  rmSync(command, { force: true })
  symlinkSync(join(folder, 'drover'), command)
  return command
}

/** Says how to make `drover` run `command`, given the user's PATH. */
export const pathAdvice = (command: string, path: string): string => {
  const found = path
    .split(':')
    .map((folder) => join(folder, 'drover'))
    .find((file) => existsSync(file))
  if (found === command) return 'It is on your PATH. Next: drover up HOST...'
  const problem = found === undefined ? "Its folder isn't on your PATH" : `Your PATH finds ${found} first`
  return `${problem}. Run this, and add it to your shell's profile:\n\n  export PATH=~/.local/bin:$PATH\n`
}
