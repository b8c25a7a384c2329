import { chmodSync, copyFileSync, mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { TarEntry } from '@drover/protocol/node'
import { ARCHES } from '../package/arches.ts'
import {
  INSTALLER_COMMAND,
  listPackageContents,
  MIN_GLIBC,
  PACKAGE_DESCRIPTION,
  PACKAGE_SUMMARY,
  packageVersionOf,
  type PackageInputs,
} from './package-contents.ts'
import { findProgram } from './required-tools.ts'
import { runTool } from './run-tool.ts'
import type { Signer } from './signer.ts'

/** Writes `drover-VERSION-1.ARCH.rpm` with rpmbuild, signs it if there is a signer, and returns its path. */
export const buildRpm = (inputs: PackageInputs, signer: Signer | null): string => {
  const { out, version, arch, fast, time } = inputs
  const [cpu = ''] = ARCHES[arch].gnu.split('-')
  const name = `drover-${packageVersionOf(version)}-1.${cpu}.rpm`
  // rpm's macros can't quote a path, and the repository's may contain spaces.
  const work = mkdtempSync(join(tmpdir(), 'drover-rpm-'))
  try {
    const contents = listPackageContents(inputs, 'rpm')
    writeTree(join(work, 'files'), contents, time)
    writeFileSync(join(work, 'drover.spec'), renderSpec(version, contents))
    const macros = defineMacros({
      _topdir: work,
      _dbpath: join(work, 'database'),
      _rpmfilename: name,
      _buildhost: 'localhost',
      _binary_payload: fast ? 'w1.gzdio' : 'w6.gzdio',
      _build_id_links: 'none',
      debug_package: '%{nil}',
      // Distributions strip binaries and rewrite scripts here.
      __spec_install_post: '%{nil}',
      use_source_date_epoch_as_buildtime: '1',
      clamp_mtime_to_source_date_epoch: '1',
    })
    // With another HOME, the user's .rpmmacros can't change the package.
    runTool(['rpmbuild', '-bb', '--quiet', `--target=${cpu}-linux`, ...macros, join(work, 'drover.spec')], {
      env: { HOME: work, XDG_CONFIG_HOME: work, SOURCE_DATE_EPOCH: String(time) },
    })
    if (signer !== null) signRpm(join(work, 'RPMS', name), signer)
    copyFileSync(join(work, 'RPMS', name), join(out, name))
    return join(out, name)
  } finally {
    rmSync(work, { recursive: true, force: true })
  }
}

const signRpm = (file: string, { fingerprint, gpgOptions, env }: Signer): void => {
  const macros = defineMacros({
    __gpg: findProgram('gpg') ?? 'gpg',
    _gpg_name: fingerprint,
    _gpg_sign_cmd_extra_args: gpgOptions.map((option) => `"${option.replaceAll('%', '%%')}"`).join(' '),
  })
  runTool(['rpmsign', '--addsign', ...macros, file], { env })
}

const defineMacros = (macros: Readonly<Record<string, string>>): readonly string[] =>
  Object.entries(macros).flatMap(([name, value]) => ['--define', `${name} ${value}`])

const writeTree = (root: string, contents: readonly TarEntry[], time: number): void => {
  for (const { path, content } of contents) {
    if (path.endsWith('/')) mkdirSync(join(root, path), { recursive: true })
    else writeFileSync(join(root, path), content)
  }
  for (const { path, mode } of contents) {
    chmodSync(join(root, path), mode)
    utimesSync(join(root, path), time, time)
  }
}

// The installer runs in %posttrans, because in %post an upgrade hasn't yet deleted the old version's files.
// In %preun, $1 is the number of versions that stay installed.
const renderSpec = (version: string, contents: readonly TarEntry[]): string => `Name: drover
Version: ${packageVersionOf(version)}
Release: 1
Summary: ${PACKAGE_SUMMARY}
License: MIT
AutoReqProv: no
Requires: libc.so.6(GLIBC_${MIN_GLIBC})(64bit), libstdc++.so.6(GLIBCXX_3.4.29)(64bit), libgcc_s.so.1()(64bit)
Requires: coreutils, grep, util-linux, /usr/bin/awk, /usr/sbin/useradd
Recommends: /usr/bin/ssh

%description
${PACKAGE_DESCRIPTION}

%install
mkdir -p %{buildroot}
cp -a %{_topdir}/files/. %{buildroot}

%posttrans
${INSTALLER_COMMAND} --package-configure

%preun
if [ "$1" -eq 0 ]; then ${INSTALLER_COMMAND} --package-remove; fi

%files
%defattr(-,root,root,-)
${contents
  .filter(({ path }) => path.includes('/drover'))
  .map(({ path }) => (path.endsWith('/') ? `%dir /${path}` : `/${path}`))
  .join('\n')}
`
