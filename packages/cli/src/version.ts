/** The version of this build, which the bundler injects. */
export const ownVersion = (): string => process.env['DROVER_VERSION'] ?? '0.0.0-dev'
