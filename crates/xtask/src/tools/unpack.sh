#!/bin/sh
# Unpacks Debian packages, and those of their dependencies that are not installed, into the current folder.
# It needs no root, and runs none of their scripts. Each program gets a starter in `bin`.
set -e
mkdir -p lists/partial cache/archives/partial bin
# The hooks of an update write to the system.
printf '#clear APT::Update::%s;\n' Pre-Invoke Post-Invoke Post-Invoke-Success > apt.conf
private_apt() {
    apt-get -qq -c apt.conf -o "Dir::State::Lists=$PWD/lists" -o "Dir::Cache=$PWD/cache" -o Debug::NoLocking=1 "$@"
}
private_apt update || echo "some lists of packages are missing"
private_apt install --download-only --reinstall --no-install-recommends "$@"
for package in cache/archives/*.deb; do
    dpkg-deb --extract "$package" root
    rm "$package"
done
libraries="lib/$(uname -m)-linux-gnu"
for program in root/usr/bin/* root/usr/sbin/* root/usr/lib/postgresql/*/bin/*; do
    [ -f "$program" ] || continue
    case $program in
        */mariadb-install-db) options="--basedir=\"\$folder/root/usr\"" ;;
        *) options= ;;
    esac
    cat > starter <<END
#!/bin/sh
folder=\${0%/bin/*}
export LD_LIBRARY_PATH="\$folder/root/usr/$libraries:\$folder/root/$libraries"
exec "\$folder/$program" "\$@" $options
END
    chmod +x starter
    mv starter "bin/${program##*/}"
done
