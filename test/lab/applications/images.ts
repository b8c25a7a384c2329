// The applications' images. Hosts reach no registry, so they are built from this machine's programs.
import { copyFileSync, cpSync, globSync, mkdirSync, readFileSync, realpathSync, writeFileSync } from 'node:fs'
import { findPackageJSON } from 'node:module'
import { dirname, join, resolve } from 'node:path'
import { runCommand, runOrThrow } from '../command.ts'
import { packImageArchive } from '../drover/image-archive.ts'
import { K3S_PRELOAD_FOLDER } from '../host-extras.ts'
import type { Host } from '../host.ts'

export const POSTGRES_IMAGE = 'docker.io/library/postgres:lab'
export const MARIADB_IMAGE = 'docker.io/library/mariadb:lab'
export const REDIS_IMAGE = 'docker.io/library/redis:lab'
export const PROGRAMS_IMAGE = 'example.test/applications:lab'

/** Image archives, by their file names. */
export type Images = Readonly<Record<string, Buffer>>

/** Both official images are based on Debian, so a command in a pod can count on these. */
const TOOLS = `$(dpkg -L coreutils | grep 'bin/.') /bin/sh /bin/bash /bin/grep /bin/sed /usr/bin/setpriv`

/**
 * Copies the programs' loader and libraries into `root`. An image has no `ld.so.cache`, so a library goes
 * into a folder that the loader searches by default, wherever this machine has it.
 */
const copyLibraries = async (programs: string, root: string): Promise<void> => {
  // ldd fails if one of the programs is a script, but still lists the others' libraries.
  const { stdout } = await runCommand(['sh', '-c', `ldd ${programs}`])
  const found = [...stdout.matchAll(/^\t(?:(\S+) => )?(\/.*) \(0x/gm)]
  const files = new Map(found.map(([, name, path = '']) => [resolve('/usr/lib', name ?? path), path]))
  for (const [inImage, here] of files) {
    mkdirSync(join(root, dirname(inImage)), { recursive: true })
    copyFileSync(here, join(root, inImage))
  }
}

/** Writes `layer.tar` with the folder's `root`, and with this machine's programs, their libraries and files. */
export const packLayer = async (folder: string, programs: string, files = ''): Promise<void> => {
  await copyLibraries(`${TOOLS} ${programs}`, join(folder, 'root'))
  const script = `set -e; mkdir -p -m 1777 root/tmp
    tar chf layer.tar --hard-dereference --owner 0 --group 0 --exclude=bitcode --exclude='llvmjit*' --exclude=man \\
      ${TOOLS} ${programs} ${files} -C root $(ls root)`
  await runOrThrow(['sh', '-c', script], { cwd: folder })
}

const buildPostgresImage = async (folder: string): Promise<string> => {
  const [home = ''] = globSync('/usr/lib/postgresql/*')
  const root = join(folder, 'root')
  for (const path of ['etc', 'var/run/postgresql']) mkdirSync(join(root, path), { recursive: true })
  await runOrThrow(['chmod', '3777', join(root, 'var/run/postgresql')])
  const users = 'root:x:0:0::/root:/bin/sh\npostgres:x:999:999::/var/lib/postgresql:/bin/sh\n'
  writeFileSync(join(root, 'etc/passwd'), users)
  writeFileSync(join(root, 'etc/group'), 'root:x:0:\npostgres:x:999:\n')
  cpSync(
    join(import.meta.dirname, 'postgres-entrypoint.sh'),
    join(root, 'usr/local/bin/docker-entrypoint.sh'),
  )
  await packLayer(folder, `${home}/bin/*`, `${home}/lib ${home.replace('/lib/', '/share/')}`)
  return packImageArchive(folder, [POSTGRES_IMAGE], {
    Env: [`PATH=/usr/local/bin:/usr/bin:/bin:${home}/bin`, 'PGDATA=/var/lib/postgresql/data'],
    Entrypoint: ['docker-entrypoint.sh'],
    Cmd: ['postgres'],
    StopSignal: 'SIGINT',
  })
}

/** It has only Debian's programs, and no entrypoint. */
export const buildMariadbImage = async (folder: string): Promise<Buffer> => {
  mkdirSync(join(folder, 'root/etc'), { recursive: true })
  writeFileSync(join(folder, 'root/etc/passwd'), 'root:x:0:0::/root:/bin/sh\n')
  await packLayer(
    folder,
    '/usr/sbin/mariadbd /usr/bin/mariadb /usr/bin/my_print_defaults',
    '/usr/bin/mariadb-install-db /usr/share/mysql',
  )
  return readFileSync(
    await packImageArchive(folder, [MARIADB_IMAGE], { Env: ['PATH=/usr/sbin:/usr/bin:/bin'] }),
  )
}

/** Debian's server is the program that checks its files, under another name. */
export const buildRedisImage = async (folder: string): Promise<Buffer> => {
  mkdirSync(join(folder, 'root/usr/bin'), { recursive: true })
  copyFileSync('/usr/bin/redis-check-rdb', join(folder, 'root/usr/bin/redis-server'))
  await packLayer(folder, '/usr/bin/redis-cli /usr/bin/redis-check-rdb')
  return readFileSync(await packImageArchive(folder, [REDIS_IMAGE], { Env: ['PATH=/usr/bin:/bin'] }))
}

/** Copies a package and its dependencies into a flat `node_modules`. */
const copyPackage = (name: string, importer: string, target: string): void => {
  const manifest = realpathSync(findPackageJSON(name, importer) ?? name)
  cpSync(dirname(manifest), join(target, name), { recursive: true })
  const { dependencies = {} } = JSON.parse(readFileSync(manifest, 'utf8')) as { dependencies?: object }
  for (const dependency of Object.keys(dependencies)) copyPackage(dependency, manifest, target)
}

const buildProgramsImage = async (folder: string): Promise<string> => {
  const app = join(folder, 'root/app')
  cpSync(join(import.meta.dirname, 'programs'), app, { recursive: true })
  writeFileSync(join(app, 'package.json'), '{ "type": "module" }')
  copyPackage('pg', import.meta.filename, join(app, 'node_modules'))
  await packLayer(folder, process.execPath)
  return packImageArchive(folder, [PROGRAMS_IMAGE], {
    Env: ['PATH=/usr/bin:/bin'],
    Entrypoint: [process.execPath],
    WorkingDir: '/app',
  })
}

export const buildImages = async (work: string): Promise<Images> => {
  const [postgres, programs] = await Promise.all([
    buildPostgresImage(join(work, 'postgres-image')),
    buildProgramsImage(join(work, 'programs-image')),
  ])
  return { 'postgres.tar': readFileSync(postgres), 'applications.tar': readFileSync(programs) }
}

/** The host's k3s imports the images when it next starts. */
export const preloadImages = async (host: Host, images: Images): Promise<void> => {
  // Without this file, k3s imports every archive again at each start. Hosts with a registry don't wait for that.
  for (const [name, content] of Object.entries({ ...images, '.cache.json': '' }))
    await host.writeFile(`${K3S_PRELOAD_FOLDER}/agent/images/${name}`, content)
}
