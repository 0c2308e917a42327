// Detects running package installers. A cloud server accepts logins while it still installs its first updates.
import { messageOf } from "../../core/thrown.ts"
import { fieldOf, type Server } from "./server.ts"

/** A program that changes the host's packages. */
export interface Installer {
  readonly name: string
  /** The command that shows what the installer is doing. */
  readonly inspect: string
}

/**
 * A script that detects running installers. systemd has a job for cloud-init's last stage from the start of the boot
 * until that stage ends. `cloud-init status` is no substitute: it may report an error while later stages run, or
 * "running" after they were stopped. F_GETLK tests a lock without taking it, so that no other program fails because of
 * this one.
 */
const script = `
is_locked() {
  perl -MFcntl -e 'for (@ARGV) {
    $lock = pack("s x62", F_WRLCK);
    exit 0 if open(FILE, "<", $_) && fcntl(FILE, F_GETLK, $lock) && unpack("s", $lock) != F_UNLCK
  } exit 1' "$@"
}
if [ "$1" = true ] && systemctl list-jobs --no-legend cloud-final.service | grep -q cloud-final; then echo busy=cloud-init
elif is_locked /var/lib/dpkg/lock-frontend /var/lib/dpkg/lock /var/lib/apt/lists/lock /var/cache/apt/archives/lock; then echo busy=apt
fi`

const installers: Readonly<Record<string, Installer>> = {
  "cloud-init": { name: "cloud-init", inspect: "systemctl status cloud-final" },
  apt: { name: "apt and dpkg", inspect: "lslocks" },
}

export interface InstallerOptions {
  /**
   * Whether cloud-init counts as an installer. It never finishes on a host whose user data runs a server in the
   * foreground.
   */
  readonly withCloudInit: boolean
}

/** The installer that is running on a server, or undefined if none is. */
export const findInstaller = async (
  server: Server,
  { withCloudInit }: InstallerOptions,
): Promise<Installer | undefined> =>
  installers[fieldOf(await server.run("check for running updates", script, [String(withCloudInit)]), "busy")]

/** Whether apt or dpkg has failed because another program held its lock. Their exit codes do not say so. */
export const isLockError = (error: unknown): boolean =>
  /^(E: Could not get lock|dpkg: error: .* locked by )/m.test(messageOf(error))
