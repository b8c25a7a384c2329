import { builtInAddonChart, type HostFacts } from '@drover/protocol'
import type { ApprovedConfig } from '../desired-state/addon-file.ts'
import { desiredManifests } from './index.ts'
import { ADDON_REVISION, resolvedChartOf } from './resolve-charts.ts'

/**
 * Returns the installed add-ons that this release renders differently from the one that approved them. Their
 * files are left alone until a user applies the spec. `reports` has each server's manifests.
 */
export const addonsWithPendingUpdate = (
  approved: ApprovedConfig,
  reports: readonly HostFacts['manifests'][],
): readonly string[] =>
  (approved.spec.addons ?? [])
    .filter(
      (addon) =>
        builtInAddonChart(addon) !== undefined &&
        resolvedChartOf(approved.resolved, addon).revision !== ADDON_REVISION,
    )
    .map(({ name }) => name)
    .filter(
      (addon) =>
        reports.some((files) => files[addon]?.changed === false) &&
        desiredManifests(approved).some(
          (file) =>
            file.addon === addon && reports.every((files) => files[file.name]?.sha256 !== file.sha256),
        ),
    )
