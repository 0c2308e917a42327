/** Whether a platform, "linux/amd64" or a part of it, is that of all simulated hosts. */
export const isOwnPlatform = (name = ""): boolean => /^(linux)?(^|\/|$)(amd64|x86[_-]64)?(\/v\d)?$/.test(name)
